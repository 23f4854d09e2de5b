using System.Runtime.InteropServices;

namespace Ballast.Admin.Files;

/// <summary>A file whose path the user chose. .NET's own errors name temporary files, and call a folder a file that exists.</summary>
public static class OutputFile
{
    /// <summary>Runs what creates the file, or a draft beside it.</summary>
    /// <exception cref="ClusterException">That fails. The message says why.</exception>
    public static void Create(string path, Action create)
    {
        if (Directory.Exists(path) || Path.EndsInDirectorySeparator(path))
            throw new ClusterException($"{path} cannot be written: it is a folder");
        try
        {
            create();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new ClusterException($"{path} cannot be written: {Reason(path, failure)}");
        }
    }

    private static string Reason(string path, Exception failure)
    {
        var above = Path.GetDirectoryName(Path.GetFullPath(path))!;
        while (!Path.Exists(above))
            above = Path.GetDirectoryName(above)!;
        return failure switch
        {
            _ when !Directory.Exists(above) => $"{above} is not a folder",
            UnauthorizedAccessException => "permission denied",
            FileNotFoundException or DirectoryNotFoundException => $"nothing can be created in {above}",
            { HResult: > 0 and var errno } => Marshal.GetPInvokeErrorMessage(errno).ToLowerInvariant(),
            _ => failure.Message,
        };
    }
}
