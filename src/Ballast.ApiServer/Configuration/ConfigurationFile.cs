using Ballast.ComponentBase.Commands;

namespace Ballast.ApiServer.Configuration;

/// <summary>A file that a flag names.</summary>
/// <param name="Flag">Without the dashes.</param>
/// <param name="Path">The flag's value.</param>
internal sealed record ConfigurationFile(string Flag, string Path)
{
    /// <summary>The versions of the authentication and authorization configurations, which all have the same fields.</summary>
    public static string[] ServerVersions =>
        ["apiserver.config.k8s.io/v1", "apiserver.config.k8s.io/v1beta1", "apiserver.config.k8s.io/v1alpha1"];

    /// <summary>Reads the file at start-up.</summary>
    /// <exception cref="UsageException">It cannot be read, or <paramref name="parse"/> threw a <see cref="FormatException"/>.</exception>
    public T Load<T>(Func<string, T> parse)
    {
        try
        {
            return parse(File.ReadAllText(Path));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new UsageException($"{this}: {failure.Message}");
        }
    }

    public override string ToString() => $"--{Flag}={Path}";
}
