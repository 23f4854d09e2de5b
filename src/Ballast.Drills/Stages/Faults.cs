using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.Admin.Prerequisites;
using Ballast.Drills.Checks;
using Ballast.Drills.Recordings;
using Ballast.Laboratory.Faults;

namespace Ballast.Drills.Stages;

/// <summary>The faults that several scenarios inject. Each registers its repair first.</summary>
internal static class Faults
{
    extension(Stage stage)
    {
        /// <summary>Stops or kills a component, and waits until it has ended. Its supervisor starts it again.</summary>
        public Task EndAsync(string component, Host host, ComponentSignal signal)
        {
            var ended = Ended(component, host);
            stage.Fault($"{(signal == ComponentSignal.Kill ? "kill" : "stop")} {component} on {host.Name}");
            Send(component, host, signal);
            stage.Struck();
            return stage.UntilAsync($"{component} has exited", ended);
        }

        public void Freeze(string component, Host host)
        {
            stage.Fault($"freeze {component} on {host.Name}");
            stage.Repairs.Add($"resume {component} on {host.Name}", () =>
                new HostProcesses(host.Paths).Signal(component, ComponentSignal.Resume)
            );
            Send(component, host, ComponentSignal.Pause);
            stage.Struck();
        }

        public async Task PowerOffAsync(params IReadOnlyList<string> names)
        {
            var hosts = stage.Up.Faults;
            stage.Target.Application?.Avoid(names);
            stage.Fault($"cut the power of {string.Join(", ", names)}");
            stage.Repairs.Add($"start {string.Join(", ", names)}", () => names.ToList().ForEach(name => hosts.Start(name)));
            await Task.WhenAll(names.Select(name => Task.Run(() => hosts.KillAsync(name, CancellationToken.None))));
            stage.Struck();
        }

        /// <summary>Breaks a host's network or disk. A kernel that cannot do it makes the scenario unplayable.</summary>
        public async Task ImpairAsync(Host host, Func<ClusterHosts, HostFaults> impair)
        {
            var hosts = stage.Up.Faults;
            Stage.Require(stage.Up.Directory.Load().HasNetwork, "it needs hosts in network namespaces");
            await stage.InstallAsync("nftables");
            stage.Repairs.Add($"heal {host.Name}", () => hosts.Heal(host.Name));
            try
            {
                stage.Fault(string.Join("; ", impair(hosts).All));
            }
            catch (ClusterException refused)
            {
                throw new UnplayableException(refused.Message);
            }
        }

        /// <summary>Notes what an impairment did to writes. A pass says little if they were no slower.</summary>
        public void TellSlowdown()
        {
            var writes = stage
                .Seen.Attempts.Where(a => a.Kind == Traffic.Writes)
                .ToLookup(a => a.End > stage.Seen.FaultAt, a => a.Duration * 1000);
            if (writes[true].Any())
                stage.Tell($"writes took {writes[true].Average():0} ms on average, and {writes[false].Average():0} ms before the fault");
        }

        public async Task InstallAsync(string package)
        {
            try
            {
                await new MachinePackages(stage.Tell).EnsureAsync([package], stage.Cancel);
            }
            catch (ClusterException missing)
            {
                throw new UnplayableException(missing.Message);
            }
        }

        /// <summary>Waits until the load balancer sends no more clients to a host. An external one cannot be asked.</summary>
        public Task ExpectTakenOutAsync(Limit limit, Host host) =>
            stage.Seen.StateOf(StateChange.Backends, host.Name).Length == 0
                ? Task.CompletedTask
                : stage.ExpectAsync(limit, () => stage.Seen.StateOf(StateChange.Backends, host.Name) != "Ready");

        public Task ExpectEndpointMovedAsync(Limit limit, Host from) =>
            stage.ExpectAsync(limit, () => stage.Parts(StateChange.Balancers, Tone.Leading).Any(name => name != from.Name));

        public Task ExpectNewLeaderAsync(Limit limit, string component) =>
            stage.ExpectAsync(limit, () =>
                stage.Seen.Current.Any(s => s.Part == component && s.Tone == Tone.Leading && s.At > stage.Seen.FaultAt)
            );
    }

    /// <summary>Tells later whether the component's present process has ended.</summary>
    public static Func<bool> Ended(string component, Host host)
    {
        var running = new HostProcesses(host.Paths).List().Where(p => p.Component == component).ToList();
        return () => running.All(process => process.Command().Count == 0);
    }

    private static void Send(string component, Host host, ComponentSignal signal)
    {
        if (!new HostProcesses(host.Paths).Signal(component, signal))
            throw new ClusterException($"{component} is not running on {host.Name}");
    }
}
