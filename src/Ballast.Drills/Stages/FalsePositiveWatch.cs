using Ballast.Admin;
using Ballast.Admin.Setup;
using Ballast.Client;
using Ballast.Client.Fencing;
using Ballast.Client.Remediation;
using Ballast.Drills.Checks;
using Ballast.Drills.Workloads;
using k8s.Models;

namespace Ballast.Drills.Stages;

/// <summary>For faults that the cluster has to sit out. They go with a limit on <see cref="ClusterSnapshot.FalsePositives"/>.</summary>
internal static class FalsePositiveWatch
{
    extension(Stage stage)
    {
        /// <summary>Takes a snapshot now, and another once the cluster has recovered.</summary>
        /// <param name="afterwards">Seconds from the recovery to the second, for what is only set off by the end of a fault.</param>
        public async Task WatchForFalsePositivesAsync(double afterwards = 0)
        {
            if ((await RemediationLog.ReadAsync(stage.Target.Api, stage.Cancel)).PauseAt(stage.Target.Time.GetUtcNow()) is { } pause)
                stage.Print($"remediations are {pause}, so nothing tempts the cluster");
            var before = await stage.SnapshotAsync();
            stage.Afterwards.Add(async () =>
            {
                await stage.PauseAsync(afterwards);
                foreach (var change in before.ChangesIn(await stage.SnapshotAsync()))
                    stage.Seen.FalsePositives.Enqueue(change);
            });
        }

        /// <summary>Puts a pod that opts into fencing beside each of the application's, which do not.</summary>
        public async Task AddBystandersAsync()
        {
            if (stage.Target.Application is not { } application)
                return;
            var sets = stage.Target.Api.Resources<V1ReplicaSet>();
            var ns = stage.Sandbox.Namespace;
            var app = stage.Sandbox.Metadata("bystander").Name;
            var beside = await application.ReadyPodsAsync(stage.Cancel);
            stage.Cleanups.Add("delete the bystanders", () =>
                sets.DeleteCollectionAsync(new(ns, $"app={app}"), null, CancellationToken.None)
            );
            foreach (var (index, pod) in beside.Index())
                await sets.CreateAsync(Bystander(ns, app, index, application.Pod with { NodeName = pod.Spec.NodeName }), stage.Cancel);
            List<V1Pod> ready = [];
            await stage.UntilAsync("pods run that have opted into fencing", async cancel =>
            {
                ready =
                [
                    .. (await stage.Target.Api.Resources<V1Pod>().ListAsync(new(ns, $"app={app}"), cancel)).Items.Where(p => p.IsReady),
                ];
                return ready.Count == beside.Count;
            });
            if ((await ClusterObjects.ConfigurationAsync(stage.Target.Api, stage.Cancel)).Fencing is { UsesWatchdogs: true })
                stage.Print(await stage.WaitForPromisesAsync(ready) ?? "their nodes have promised to stop them");
        }

        /// <returns>Which is missing, as on a node without a watchdog; null if none is.</returns>
        private Task<string?> WaitForPromisesAsync(IReadOnlyList<V1Pod> pods) =>
            Outage.WaitOutAsync(
                async cancel =>
                {
                    var nodes = await stage.Target.Api.Resources<V1Node>().ListAsync(ListScope.All, cancel);
                    return pods.ExceptBy(nodes.Items.SelectMany(node => FencingPromise.Of(node)?.Pods ?? []), pod => pod.Uid())
                        .Select(pod => $"{pod.Spec.NodeName} makes no promise, so it cannot fence itself")
                        .FirstOrDefault();
                },
                TimeSpan.FromSeconds(15),
                stage.Target.Time,
                stage.Cancel
            );

        /// <summary>Only the drill's own pods count: others may end for reasons of their own.</summary>
        private async Task<ClusterSnapshot> SnapshotAsync()
        {
            var target = stage.Target;
            var cancel = stage.Cancel;
            var pods = await target.Api.Resources<V1Pod>().ListAsync(new(stage.Sandbox.Namespace, "app"), cancel);
            return new(
                [.. pods.Items.Where(pod => pod.Metadata.DeletionTimestamp is null && IsOfThisScenario(pod.GetLabel("app")))],
                await target.Etcd.Members.ListAsync(cancel),
                await RemediationLog.ReadAsync(target.Api, cancel)
            );

            bool IsOfThisScenario(string app) => app == Application.Name || app == stage.Sandbox.Metadata("bystander").Name;
        }
    }

    private static V1ReplicaSet Bystander(string ns, string app, int index, V1PodSpec pod)
    {
        var labels = new Dictionary<string, string>
        {
            ["app"] = app,
            ["index"] = $"{index}",
            [FencingMarks.Label] = "true",
        };
        return new()
        {
            Metadata = new()
            {
                NamespaceProperty = ns,
                Name = $"{app}-{index}",
                Labels = labels,
            },
            Spec = new()
            {
                Selector = new() { MatchLabels = labels },
                Template = new()
                {
                    Metadata = new() { Labels = labels },
                    Spec = pod,
                },
            },
        };
    }
}
