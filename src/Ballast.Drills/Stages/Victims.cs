using Ballast.Admin.Hosts;
using Ballast.Drills.Recordings;

namespace Ballast.Drills.Stages;

/// <summary>Chooses what to break. If the cluster has no spare for it, or it is out of reach, the scenario is skipped.</summary>
internal static class Victims
{
    extension(Stage stage)
    {
        /// <summary>One of these hosts that can be reached from here, by the seed.</summary>
        public string Pick(IEnumerable<string> names)
        {
            var reached = stage.Target.Cluster.Hosts.Intersect(names).ToList();
            Stage.Require(reached.Count > 0, $"it has to be run on {string.Join(" or ", names)}");
            return reached[stage.Random.Next(reached.Count)];
        }

        public string AnyControlPlane()
        {
            stage.RequireStandby();
            return stage.Pick(stage.Target.ControlPlanes);
        }

        public string LeaderOf(string component)
        {
            stage.RequireStandby();
            return stage.Pick([stage.Seen.StateOf(StateChange.Leaders, component).Split(' ')[0]]);
        }

        public string EtcdLeader() => stage.Member(Tone.Leading);

        public string EtcdFollower() => stage.Member(Tone.Good);

        public string ActiveBalancer()
        {
            Stage.Require(stage.Target.Cluster.Balancers.Count > 1, "it needs two load balancers in front");
            return stage.Pick(stage.Parts(StateChange.Balancers, Tone.Leading));
        }

        public async Task<IReadOnlyList<string>> ApplicationHostsAsync()
        {
            _ = stage.Hosts; // Skips the scenario where hosts cannot be broken.
            Stage.Require(stage.Target.Workers.Count > 1, "it needs at least two workers");
            Stage.Require(stage.Target.Application is not null, "it needs the application: give --image");
            return [.. (await stage.Target.Application!.ReadyPodsAsync(stage.Cancel)).Select(pod => pod.Spec.NodeName)];
        }

        /// <summary>The files of a host of <c>up</c>.</summary>
        public Host FilesOf(string host) => stage.Up.Hosts.Single(h => h.Host.Name == host).Host;

        public IReadOnlyList<string> Parts(string group, Tone tone) =>
            [.. stage.Seen.Current.Where(s => s.Group == group && s.Tone == tone).Select(s => s.Part)];

        public void RequireStandby() => Stage.Require(stage.Target.ControlPlanes.Count > 1, "it needs at least two control planes");

        public void RequireQuorum() => Stage.Require(stage.Target.Members.Count >= 3, "it needs at least three etcd members");

        private string Member(Tone role)
        {
            stage.RequireQuorum();
            Stage.Require(stage.Target.Cluster.Local?.HasExternalEtcd != true, "etcd is external");
            return stage.Pick(stage.Parts(StateChange.Members, role));
        }
    }
}
