using System.Text;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Apply.Agent;
using Ballast.Apply.Facts;
using Ballast.Apply.Operations;
using Ballast.Apply.Ssh;
using Ballast.ComponentBase.Linux;

namespace Ballast.Apply.Machines;

/// <summary>A host, and this build's program on it.</summary>
/// <param name="warn">Gets the host's name and each warning of its program.</param>
internal sealed class Machine(IHost host, Action<string, string> warn) : IAgent
{
    /// <summary>For secrets on their way to a command. It is in memory, and gone after a reboot.</summary>
    public const string Scratch = "/run/ballast-apply";

    public IHost Host => host;

    /// <summary>Its node's name, once that is known.</summary>
    public string Name { get; set; } = host.Name;

    public bool IsControlPlane => ((SshHost)host).Entry.Role == ClusterFileRole.ControlPlane;

    public string AuthoritiesRoot => host.Paths.Root;

    /// <summary>Why it could not be connected; every request then fails at once with that. Null to connect anew.</summary>
    public string? Unreachable { get; init; }

    /// <summary>Needs a host over SSH, as files and scripts do not.</summary>
    public HostBallast Ballast => field ??= new((SshHost)host, warning => warn(Name, warning));

    /// <summary>Runs a command of <c>ballast</c>.</summary>
    /// <returns>Its output.</returns>
    /// <exception cref="ClusterException">It has failed; has its message and hint.</exception>
    public Task<string> RunAsync(IReadOnlyList<string> arguments, CancellationToken cancel) => Ballast.RunInTurnAsync(arguments, cancel);

    /// <summary>Runs a command with <c>--config</c>.</summary>
    public async Task RunWithAsync(IReadOnlyList<string> arguments, string configuration, CancellationToken cancel)
    {
        const string File = $"{Scratch}/kubeadm.yaml";
        await WriteAsync(File, configuration, AtomicFile.Secret, cancel);
        try
        {
            await RunAsync([.. arguments, "--config", File], cancel);
        }
        catch (ClusterException)
        {
            await host.DeleteFileAsync(File, cancel);
            throw;
        }
        await host.DeleteFileAsync(File, cancel);
    }

    /// <exception cref="ClusterException">The request has failed.</exception>
    public Task<TAnswer> AskAsync<TAnswer>(Request<TAnswer> request, CancellationToken cancel)
        where TAnswer : notnull =>
        Unreachable is null ? Ballast.AskAsync(request, cancel) : Task.FromException<TAnswer>(new ClusterException(Unreachable));

    /// <returns>Its output.</returns>
    /// <exception cref="ClusterException">It has failed.</exception>
    public async Task<string> ShellAsync(string script, IReadOnlyList<string> arguments, CancellationToken cancel)
    {
        var result = await host.RunAsync(new("sh", ["-ec", script, "sh", .. arguments]) { Timeout = TimeSpan.FromMinutes(10) }, cancel);
        return result.Failure is { } failure ? throw new ClusterException(failure) : result.Output.Trim();
    }

    public async Task WriteAsync(string path, string text, UnixFileMode mode, CancellationToken cancel)
    {
        using var content = new MemoryStream(Encoding.UTF8.GetBytes(text));
        await host.WriteFileAsync(path, content, mode, cancel);
    }

    public async Task UploadAsync(string file, string path, CancellationToken cancel)
    {
        await using var content = File.OpenRead(file);
        await host.WriteFileAsync(path, content, AtomicFile.Secret, cancel);
    }

    /// <summary>Notes on the host what is being done to it.</summary>
    public Task NoteAsync(Unfinished work, CancellationToken cancel) =>
        work == Unfinished.Nothing
            ? host.DeleteFileAsync(UnfinishedWork.FileOn(host.Paths), cancel)
            : WriteAsync(UnfinishedWork.FileOn(host.Paths), $"{work}\n", AtomicFile.Public, cancel);
}
