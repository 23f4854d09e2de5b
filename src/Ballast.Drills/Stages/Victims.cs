using Ballast.Admin.Hosts;
using Ballast.Drills.Recordings;

namespace Ballast.Drills.Stages;

/// <summary>Chooses what to break. If the cluster has no spare for it, or it is out of reach, the scenario is skipped.</summary>
internal static class Victims
{
    extension(Stage stage)
    {
        /// <summary>One of these hosts that can be reached from here, by the seed.</summary>
        public Host Pick(IEnumerable<string> names)
        {
            var reached = stage.Target.HostSet.Hosts.Select(h => h.Host).Where(h => names.Contains(h.Name)).ToList();
            Stage.Require(reached.Count > 0, $"it has to be run on {string.Join(" or ", names)}");
            return reached[stage.Random.Next(reached.Count)];
        }

        public Host AnyControlPlane()
        {
            stage.RequireStandby();
            return stage.Pick(stage.Target.ControlPlanes);
        }

        public Host LeaderOf(string component)
        {
            stage.RequireStandby();
            return stage.Pick([stage.Seen.StateOf(StateChange.Leaders, component).Split(' ')[0]]);
        }

        public Host EtcdLeader() => stage.Member(Tone.Leading);

        public Host EtcdFollower() => stage.Member(Tone.Good);

        public Host ActiveBalancer()
        {
            Stage.Require(stage.Up.Directory.Load().Fronts.Count() > 1, "it needs two load balancers in front");
            return stage.Pick(stage.Parts(StateChange.Balancers, Tone.Leading));
        }

        public async Task<IReadOnlyList<string>> ApplicationHostsAsync()
        {
            Stage.Require(stage.Up.Directory.Load().Workers > 1, "it needs at least two workers");
            return [.. (await stage.Target.Application!.ReadyPodsAsync(stage.Cancel)).Select(pod => pod.Spec.NodeName)];
        }

        public IReadOnlyList<string> Parts(string group, Tone tone) =>
            [.. stage.Seen.Current.Where(s => s.Group == group && s.Tone == tone).Select(s => s.Part)];

        public void RequireStandby() => Stage.Require(stage.Target.ControlPlanes.Count > 1, "it needs at least two control planes");

        public void RequireQuorum() => Stage.Require(stage.Target.Members.Count >= 3, "it needs at least three etcd members");

        private Host Member(Tone role)
        {
            stage.RequireQuorum();
            Stage.Require(!stage.Target.HostSet.HasExternalEtcd, "etcd is external");
            return stage.Pick(stage.Parts(StateChange.Members, role));
        }
    }
}
