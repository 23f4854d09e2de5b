using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Processes;

namespace Ballast.Apply.Support;

/// <summary>A host to gather from.</summary>
/// <param name="Program">Its <c>ballast</c>.</param>
/// <param name="RunAsync">Runs a program on it.</param>
public sealed record SupportHost(
    string Name,
    HostPaths Paths,
    string Program,
    Func<ProcessSpec, CancellationToken, Task<ProcessResult>> RunAsync
)
{
    private static string Frame => EmbeddedScript.Read(typeof(SupportHost), "collect-item.sh");

    /// <summary>It gets more of the bundle's room than a worker.</summary>
    public bool IsControlPlane { get; init; }

    /// <summary>A host of this machine.</summary>
    public static SupportHost Here(string name, HostPaths paths, string program) =>
        new(name, paths, program, (spec, cancel) => spec.RunAsync(cancel)) { IsControlPlane = HostIdentity.IsControlPlane(paths) };

    /// <returns>The last bytes of what the script prints.</returns>
    /// <exception cref="IOException">The host does not answer.</exception>
    internal async Task<string> ReadAsync(string script, long limit, CancellationToken cancel)
    {
        var result = await RunAsync(new("sh", "-c", Frame, script, Paths.Root, Program, $"{limit}"), cancel);
        return result.Failure is { } failure ? throw new IOException($"{Name}: {failure}") : result.Output;
    }
}
