using Ballast.Admin.Bird;
using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.ApiEndpoints;

/// <summary>Starts, changes or removes a joined host's BIRD. A change stays only if each new or changed peer answers.</summary>
/// <param name="wanted">Null for no BIRD.</param>
public sealed class BgpChange(Host host, BirdConfiguration? wanted, TimeProvider time)
{
    private readonly HostBird _bird = new(host.Paths);

    /// <summary>The configuration to go back to, until the new one has worked; empty if the host had no BIRD.</summary>
    private string Previous => _bird.ConfigurationFile + ".previous";

    private string Current => _bird.IsSetUp && File.Exists(_bird.ConfigurationFile) ? File.ReadAllText(_bird.ConfigurationFile) : "";

    /// <summary>Whether the host is to run BIRD.</summary>
    public bool IsWanted => wanted is not null;

    /// <summary>Whether <see cref="RunAsync"/> has work to do. A password that the host lacks is still to be copied there.</summary>
    public bool IsNeeded =>
        wanted is null
            ? Directory.Exists(host.Paths.BirdState)
            : File.Exists(Previous)
                || wanted.Bgp.Peers.Any(peer => peer.PasswordFile is { } file && !File.Exists(Path.Join(host.Paths.Root, file)))
                || Current != _bird.Render(wanted.After(Current), host);

    /// <param name="updateBalancer">Restarts the load balancer if BIRD has come or gone.</param>
    /// <param name="cancel">A later run goes on from there.</param>
    /// <exception cref="ClusterException">A peer does not answer, and the host is as it was.</exception>
    public async Task RunAsync(Func<CancellationToken, Task> updateBalancer, CancellationToken cancel)
    {
        using (HostLock.Take(host.Paths))
            await (wanted is null ? ConfigureAsync("", cancel) : TryAsync(_bird.Render(wanted.After(Current), host), cancel));
        await updateBalancer(cancel);
        if (wanted is null)
            _bird.CleanUp();
        AtomicFile.Delete(Previous);
    }

    private async Task TryAsync(string configuration, CancellationToken cancel)
    {
        if (!File.Exists(Previous))
            AtomicFile.Write(Previous, Current, AtomicFile.Secret);
        var previous = await File.ReadAllTextAsync(Previous, cancel);
        try
        {
            await ConfigureAsync(configuration, cancel);
            var sessions = await _bird.AwaitSessionsAsync(BirdConfiguration.ChangedPeers(previous, configuration), time, cancel);
            if (HostBird.ProblemOf(sessions) is { } problem)
                throw new ClusterException(problem);
        }
        catch (Exception failed) when (failed is ClusterException or IOException)
        {
            await ConfigureAsync(previous, cancel);
            if (previous.Length == 0)
                _bird.CleanUp();
            AtomicFile.Delete(Previous);
            throw new ClusterException($"{failed.Message}, so its BGP is as it was before")
            {
                Hint = (failed as ClusterException)?.Hint
                    ?? $"check that the router has {host.Address} as a neighbor in AS {wanted!.Bgp.Asn}, and the same password",
            };
        }
    }

    /// <param name="configuration">Empty for no BIRD.</param>
    private async Task ConfigureAsync(string configuration, CancellationToken cancel)
    {
        if (configuration.Length == 0)
        {
            AtomicFile.Delete(host.Paths.Manifest(HostBird.Component));
            return;
        }
        _bird.Write(configuration, host);
        // One that is still to start reads the file itself.
        if (new HostProcesses(host.Paths).List().Any(process => process.Component == HostBird.Component))
            await _bird.Control.ReloadAsync(cancel);
    }
}
