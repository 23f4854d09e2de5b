using System.Collections.Concurrent;
using Ballast.Admin;
using Ballast.Admin.Prerequisites;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Setup;
using Ballast.Apply.Agent;
using Ballast.Apply.Drains;
using Ballast.Apply.Facts;
using Ballast.Apply.Machines;
using Ballast.Apply.Plans;
using Ballast.Client;

namespace Ballast.Apply.Maintenance;

/// <summary>Adds what <c>reboot</c> and <c>patch</c> need to a survey. It changes nothing but the hosts' package lists.</summary>
internal sealed class MaintenanceSurveyor(MaintenanceOptions options, ClusterMachines machines, int parallel, IApplyProgress progress)
{
    public async Task<Survey> RunAsync(Survey survey, CancellationToken cancel)
    {
        var facts = new MaintenanceFacts(options);
        if (survey.Cluster is null)
            return survey with { Maintenance = facts };
        using var api = ClientFactory.Create(await machines.Agents.KubeconfigAsync(cancel), "ballast");
        facts = facts with { Record = await MaintenanceRecord.FindAsync(api, cancel), Pods = await PinnedPodsAsync(api, cancel) };
        var hosts = new MaintenancePlanner(survey with { Maintenance = facts }).Hosts.Where(host => host.Facts is not null).ToList();
        if (options is { Patches: true, Aborts: false } && hosts.Count > 0)
            await progress.RunAsync("", $"Look for updates on {ClusterMachines.Count(hosts.Count)}", async () =>
                facts = await WithUpdatesAsync(facts, hosts, cancel)
            );
        return survey with { Maintenance = facts };
    }

    private async Task<MaintenanceFacts> WithUpdatesAsync(MaintenanceFacts facts, List<SurveyedHost> hosts, CancellationToken cancel)
    {
        var updates = new ConcurrentDictionary<string, PendingUpdates>();
        var problems = new ConcurrentQueue<string>();
        var limit = new ParallelOptions { MaxDegreeOfParallelism = parallel, CancellationToken = cancel };
        // One that was told to reboot has its updates.
        await Parallel.ForEachAsync(hosts.Where(host => facts.Record?.Left[host.Name].Boot is null), limit, async (host, token) =>
        {
            try
            {
                updates[host.Name] = await machines[host.Name].AskAsync(new ListUpdates(), token);
            }
            catch (Exception failed) when (failed is ClusterException or IOException)
            {
                problems.Enqueue($"{host.Name}: {failed.Message}");
            }
        });
        return facts with { Updates = updates, Problems = [.. problems.Order(StringComparer.Ordinal)] };
    }

    private static async Task<IReadOnlyList<PinnedPod>> PinnedPodsAsync(ApiClient api, CancellationToken cancel)
    {
        var pods = await DrainedPods.ReadAsync(api, cancel);
        return
        [
            .. from pod in pods.All
            where NodeDrain.WouldBeLost(pod) || pods.HasLocalVolume(pod)
            select new PinnedPod(pod.Spec.NodeName, NodeDrain.NameOf(pod), HasController: !NodeDrain.WouldBeLost(pod)),
        ];
    }
}
