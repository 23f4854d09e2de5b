using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Manifests;
using Ballast.Admin.Prerequisites;
using Ballast.ComponentBase.Bgp;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Admin.Bird;

/// <summary>A host's BGP speaker: the distribution's BIRD as a static pod. Upgrades leave it running, so its sessions stay up.</summary>
public sealed class HostBird(HostPaths paths)
{
    public const string Component = "bird";

    public string ConfigurationFile => Path.Combine(paths.Settings, "bird.conf");

    public string Socket => Path.Combine(paths.BirdState, "bird.ctl");

    public bool IsSetUp => File.Exists(paths.Manifest(Component));

    public bool HasBfd => File.ReadAllText(ConfigurationFile).Contains(BirdConfiguration.Bfd, StringComparison.Ordinal);

    public BirdControl Control => new(Socket);

    /// <exception cref="ClusterException">A password cannot be read.</exception>
    public string Render(BirdConfiguration configuration, Host host) =>
        configuration.Render(host.Address, file => BgpPassword.Read(Path.Join(paths.Root, file)));

    /// <summary>A BIRD that runs must be told of the new configuration.</summary>
    public void Write(string configuration, Host host)
    {
        AtomicFile.Folder(paths.BirdState);
        AtomicFile.Write(ConfigurationFile, configuration, AtomicFile.Secret);
        if (!IsSetUp)
            AtomicFile.Write(paths.Manifest(Component), Pod(host).Render(), AtomicFile.Secret);
    }

    /// <summary>Waits until the sessions are established, or it is time to give up.</summary>
    /// <param name="peers">Those that count; null for all. One session must be up in any case.</param>
    /// <returns>The sessions at the end, or only those that count if they are all up.</returns>
    /// <exception cref="ClusterException">BIRD does not answer.</exception>
    public async Task<IReadOnlyList<BgpSession>> AwaitSessionsAsync(
        IReadOnlyList<string>? peers,
        TimeProvider time,
        CancellationToken cancel
    )
    {
        // Routers turn a neighbour away for some seconds after its session has ended.
        var poll = new Poll(TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(45), time);
        while (true)
        {
            try
            {
                var sessions = await Control.SessionsAsync(cancel);
                List<BgpSession> awaited = [.. sessions.Where(session => peers?.Contains(session.Peer) != false)];
                if (sessions.Any(session => session.IsEstablished) && awaited.TrueForAll(session => session.IsEstablished))
                    return awaited;
                if (!await poll.NextAsync(cancel))
                    return sessions;
            }
            catch (IOException unavailable)
            {
                if (!await poll.NextAsync(cancel))
                    throw new ClusterException(unavailable.Message) { Hint = $"see its log below {paths.Logs}/pods" };
            }
        }
    }

    /// <summary>Names those that are down; null if there are none.</summary>
    public static string? ProblemOf(IEnumerable<BgpSession> sessions) =>
        sessions.Where(session => !session.IsEstablished).Select(session => $"{session.Peer} ({session.State})").ToList() is [_, ..] down
            ? $"no BGP session with {string.Join(", ", down)}"
            : null;

    /// <summary>What a BIRD without a manifest has left. The load balancer must have stopped making the interfaces.</summary>
    public void CleanUp()
    {
        if (!Directory.Exists(paths.BirdState))
            return;
        string[] inside = File.Exists(paths.NetworkNamespace) ? ["nsenter", $"--net={paths.NetworkNamespace}"] : [];
        // It fails for an interface that was never made. One that stays has no address that lasts, and leads nowhere.
        foreach (var link in BgpInterfaces.Both)
            _ = ShellScript.Run("\"$@\"", [.. inside, "ip", "link", "delete", link]);
        File.Delete(ConfigurationFile);
        Directory.Delete(paths.BirdState, recursive: true);
    }

    private StaticPod Pod(Host host) =>
        new(Component, $"ballast/{Component}:host", [Component, "-f", "-c", ConfigurationFile, "-s", Path.GetFileName(Socket)], "10m")
        {
            Tier = "node",
            // The path of a socket may have only about 100 characters.
            WorkingDirectory = paths.BirdState,
            TerminationGracePeriodSeconds = 5,
            // The probe is the load balancer's, whose failure must not restart BIRD.
            Liveness = null,
            Readiness = StaticPod.HttpProbe("HTTP", host.Loopback.ToString(), HostBalancer.StatusPort, "/readyz/bgp", 5, 3),
            HostPaths = new Dictionary<string, string> { ["configuration"] = ConfigurationFile, ["bird-state"] = paths.BirdState },
        };
}
