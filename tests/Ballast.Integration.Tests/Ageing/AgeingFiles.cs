namespace Ballast.Integration.Tests.Ageing;

internal static class AgeingFiles
{
    public static string Read(string name)
    {
        using var reader = new StreamReader(typeof(AgeingFiles).Assembly.GetManifestResourceStream(typeof(AgeingFiles), name)!);
        return reader.ReadToEnd();
    }
}
