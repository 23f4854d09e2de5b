namespace Ballast.Laboratory.Network;

/// <summary>A lock between commands that each holds for a moment, so the others wait for it.</summary>
internal static class BriefLock
{
    /// <exception cref="IOException">It was not free within half a minute.</exception>
    public static FileStream Take(string file)
    {
        for (var attempt = 0; ; attempt++)
        {
            try
            {
                return new FileStream(file, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
            }
            catch (IOException) when (attempt < 3000)
            {
                Thread.Sleep(10);
            }
        }
    }
}
