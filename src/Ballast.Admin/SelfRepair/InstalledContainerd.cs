using Ballast.Admin.Prerequisites;
using Ballast.ComponentBase.Processes;

namespace Ballast.Admin.SelfRepair;

/// <summary>The containerd that would run if it were started now. Its package may be in the middle of an upgrade.</summary>
/// <param name="folders">Where programs are looked for.</param>
internal sealed class InstalledContainerd(IReadOnlyList<string> folders)
{
    private const string Daemon = "containerd";
    private const string Shim = "containerd-shim-runc-v2";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <summary>Changes when the daemon or its shim is replaced. Reading it starts no process.</summary>
    public string Stamp => $"{StampOf(Daemon)} {StampOf(Shim)}";

    /// <summary>Null if the program is missing or does not run.</summary>
    public static async Task<Version?> VersionOfAsync(string? program, string flag, CancellationToken cancel) =>
        await RunAsync(program, [flag], cancel) is { ExitCode: 0 } result ? Package.VersionIn(result.Output) : null;

    /// <inheritdoc cref="VersionOfAsync"/>
    public Task<Version?> VersionAsync(CancellationToken cancel) => VersionOfAsync(Find(Daemon), "--version", cancel);

    /// <summary>Why it must not take over yet; null if it may.</summary>
    /// <param name="arguments">Those of the daemon that runs, which name its configuration.</param>
    public async Task<string?> ObstacleAsync(IEnumerable<string> arguments, CancellationToken cancel)
    {
        string[] query = ["--show", @"--showformat=${db:Status-Status} ${Package}\n", "containerd*", "runc"];
        if (await RunAsync(Find("dpkg-query"), query, cancel) is { } states && UpdateLists.Unfinished(states.Output) is [var first, ..])
            return $"the package {first}";
        // rpm and archives leave no such state.
        var daemon = await VersionAsync(cancel);
        var shim = await VersionOfAsync(Find(Shim), "-v", cancel);
        if (daemon is null || shim is null)
            return $"{(daemon is null ? Daemon : Shim)} is missing, or does not run";
        if (daemon != shim)
            return $"{Daemon} is {daemon}, but {Shim} is {shim}";
        return await RunAsync(Find(Daemon), [.. arguments, "config", "dump"], cancel) switch
        {
            null => $"{Daemon} does not run",
            { Failure: { } refusal } => $"{Daemon} {daemon} refuses its configuration: {refusal}",
            _ => null,
        };
    }

    private static async Task<ProcessResult?> RunAsync(string? program, string[] arguments, CancellationToken cancel)
    {
        try
        {
            return program is null ? null : await new ProcessSpec(program, arguments) { Timeout = Timeout }.RunAsync(cancel);
        }
        catch (ProcessException broken) when (!broken.TimedOut)
        {
            return null; // It may be half written.
        }
    }

    private string? Find(string program) => InstalledPrograms.Find(program, folders);

    private string StampOf(string program) =>
        Find(program) is { } path && new FileInfo(File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path) is var file
            ? $"{file.FullName} {file.Length} {file.LastWriteTimeUtc.Ticks}"
            : "";
}
