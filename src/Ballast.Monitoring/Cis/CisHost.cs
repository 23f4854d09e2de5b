using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Processes;

namespace Ballast.Monitoring.Cis;

/// <summary>What the checks read of a host: its running processes, and who may use its files.</summary>
internal sealed record CisHost(
    HostPaths Paths,
    Func<string, RunningComponent?> Find,
    Func<string, bool, IReadOnlyList<FileAccessRights>> Stat
)
{
    /// <summary>Prints the kubelet's table, and the interfaces that route to 127.0.0.0/8.</summary>
    public Func<string> Localnet { get; init; } = () => ReadLocalnet(Paths);

    public static CisHost Of(HostPaths paths)
    {
        var processes = new HostProcesses(paths).List();
        return new(
            paths,
            component =>
                processes.Where(p => p.Component == component).MinBy(p => p.StartTicks) is { } process
                && process.Command() is [_, ..] command
                    ? new(command, process.Variable, process.StartedAt())
                    : null,
            RightsOf
        );
    }

    /// <summary>Whether the host runs a component, or is meant to.</summary>
    public bool Has(string component) =>
        Find(component) is not null || File.Exists(component == "kubelet" ? Paths.KubeletConfig : Paths.Manifest(component));

    /// <exception cref="NoEvidenceException">It does not run.</exception>
    public RunningComponent this[string component] => Find(component) ?? throw new NoEvidenceException($"{component} does not run");

    private static string ReadLocalnet(HostPaths paths)
    {
        string[] command =
        [
            "sh",
            "-c",
            $"nft list table ip {LocalnetRule.Table}; grep -lx 1 /proc/sys/net/ipv4/conf/*/route_localnet; [ $? -le 1 ]",
        ];
        var read = (
            File.Exists(paths.NetworkNamespace)
                ? new ProcessSpec("nsenter", [$"--net={paths.NetworkNamespace}", .. command])
                : new("env", command)
        ).Run();
        return read.Failure is { } failure ? throw new NoEvidenceException(failure) : read.Output;
    }

    private static List<FileAccessRights> RightsOf(string path, bool withContent)
    {
        var found = new ProcessSpec(
            "find",
            "-L",
            Path.GetFullPath(path),
            "-maxdepth",
            withContent ? "16" : "0",
            "-printf",
            @"%m %u:%g %p\0"
        ).Run();
        return found.Failure is { } failure
            ? throw new NoEvidenceException(failure)
            :
            [
                .. found
                    .Output.Split('\0', StringSplitOptions.RemoveEmptyEntries)
                    .Select(line => line.Split(' ', 3))
                    .Select(f => new FileAccessRights(f[2], f[0], f[1])),
            ];
    }
}

/// <param name="Mode">In octal.</param>
/// <param name="Owner"><c>root:root</c>.</param>
internal sealed record FileAccessRights(string Path, string Mode, string Owner);

/// <summary>What a check needs cannot be read, so its result is unknown.</summary>
internal sealed class NoEvidenceException(string message) : IOException(message);
