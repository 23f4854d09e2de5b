using Ballast.Admin.Certificates;
using Ballast.Admin.Hosts;
using Ballast.Admin.Phases;
using Ballast.Admin.Rollouts;

namespace Ballast.Admin.Status;

/// <summary>What shows on the hosts that can be reached, whether the API answers or not.</summary>
internal static class LocalProblems
{
    public static async Task<IEnumerable<HostProblem>> OfAsync(
        IReadOnlyList<(string Name, HostPaths Paths)> hosts,
        string flags,
        TimeProvider time,
        CancellationToken cancel
    )
    {
        var daemons = hosts.SelectMany(h => Daemons(h.Paths), (h, daemon) => DaemonAsync(daemon, h.Name, h.Paths, time, cancel));
        var components = Task.WhenAll(hosts.Select(h => new ComponentReadiness(flags, time).OfHostAsync(h.Name, h.Paths, cancel)));
        var peerings = Task.WhenAll(hosts.Select(h => BgpProblems.OfAsync(h.Name, h.Paths, flags, cancel)));
        return
        [
            .. from host in hosts
            let verdict = CloneCheck.VerdictOn(host.Paths)
            where verdict is not null
            select new HostProblem(host.Name, $"{host.Name} starts no pod", verdict, ResetAdvice.For(host.Paths)),
            .. from host in hosts
            where new ChangeJournal(host.Paths).IsOpen
            select new HostProblem(
                host.Name,
                $"a change of {host.Name} is not confirmed",
                "its run is under way, or was interrupted",
                "ballast apply -f FILE, or ballast upgrade node"
            ),
            .. NotYetValid(hosts, flags, time.GetUtcNow()),
            .. (await peerings).SelectMany(problems => problems),
            .. (await Task.WhenAll(daemons)).OfType<HostProblem>(),
            .. DiskProblems.Of(hosts),
            .. Misnamed(hosts, flags),
            .. hosts.SelectMany(host => ApiServerFiles.ProblemsOn(host.Name, host.Paths)),
            .. (await components).SelectMany(problems => problems),
        ];
    }

    private static IEnumerable<HostProblem> Misnamed(IEnumerable<(string Name, HostPaths Paths)> hosts, string flags) =>
        from host in hosts
        from certificate in HostCertificate.All
        let missing = ServedNames.MissingIn(certificate, host.Paths)
        where missing.Count > 0
        select new HostProblem(
            host.Name,
            $"the certificate {certificate.Name} on {host.Name} does not name its host",
            $"it is not valid for {string.Join(", ", missing)}",
            $"ballast certs renew all --due{flags}"
        )
        {
            Check = HealthChecks.Certificates,
        };

    /// <summary>One for each host, since a wrong clock strikes all its certificates.</summary>
    private static IEnumerable<HostProblem> NotYetValid(
        IEnumerable<(string Name, HostPaths Paths)> hosts,
        string flags,
        DateTimeOffset now
    ) =>
        from host in hosts
        let early = CertificateStatus.Of(host.Name, host.Paths).Where(c => c.NotBefore > now).MaxBy(c => c.NotBefore)
        where early is not null
        select new HostProblem(
            host.Name,
            $"certificates on {host.Name} are not valid yet: its clock is behind, or was ahead",
            $"{early.Name} starts at {early.NotBefore:u}, and the clock says {now:u}",
            $"timedatectl status; ballast certs renew all --due{flags}"
        )
        {
            Check = HealthChecks.Certificates,
        };

    /// <summary>A runtime that the machine already had is not the host's to watch.</summary>
    private static string[] Daemons(HostPaths paths) =>
        File.Exists(new Daemon(HostContainerd.Component, []).FileOn(paths)) ? ["kubelet", HostContainerd.Component] : ["kubelet"];

    private static async Task<HostProblem?> DaemonAsync(
        string daemon,
        string host,
        HostPaths paths,
        TimeProvider time,
        CancellationToken cancel
    )
    {
        await Task.Yield();
        if (!IsSupervised() || await new DaemonWatch(paths, daemon, time).SettleAsync(cancel) is not { } failure || !IsSupervised())
            return null;
        var log = new DaemonOutput(paths, daemon);
        var summary = NodeProblems.DaemonSummary(daemon, host, failure);
        var error = await log.LastErrorAsync(cancel);
        return daemon == HostContainerd.Component && error.StartsWith(DaemonOutput.InBolt, StringComparison.Ordinal)
            ? new(host, $"{summary}: its database is damaged, and a new one has no images", error, SetStoreAside(host, paths))
            : new(host, summary, error, log.Command);

        // Not a host that is stopped or paused as a whole, nor one whose kubelet somebody else has set up.
        bool IsSupervised() => File.Exists(paths.KubeletConfig) && new HostProcesses(paths).List().Any(p => !p.Paused);
    }

    /// <summary>The store's folders refer to each other. The reboot ends the containers that a new one would not know.</summary>
    private static string SetStoreAside(string host, HostPaths paths)
    {
        var move = $"cd '{new HostContainerd(paths).Data}' && mv io.containerd.* $(mktemp -d damaged.XXXX)";
        return SystemdUnit.IsUsedOn(paths)
            ? $"systemctl stop {SystemdUnit.NameOf(HostContainerd.Component)} && {move} && reboot  # on {host}"
            : $"{move}  # while {host} is stopped";
    }
}
