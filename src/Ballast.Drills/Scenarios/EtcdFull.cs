using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Linux;
using Ballast.Drills.Checks;
using Ballast.Drills.Stages;
using k8s.Models;

namespace Ballast.Drills.Scenarios;

internal sealed class EtcdFull()
    : Scenario(
        "etcd-full",
        "Objects fill etcd beyond its quota, and it refuses writes. They are deleted, etcd is defragmented, and its alarm is cleared."
    )
{
    private const int Headroom = 4 << 20;

    internal override IReadOnlyList<Limit> Limits =>
        [Measure.CachedReadStall.AtMost(3), Measure.WritesBack.AtMost(15), ApplicationUnharmed, Measure.Recovery.AtMost(45)];

    internal override async Task PlayAsync(Stage stage)
    {
        _ = stage.Up; // Skips the scenario anywhere else.
        var host = stage.FilesOf(stage.EtcdFollower());
        var member = new Uri(stage.Target.Layout.Etcd.Single(m => m.Name == host.Name).Endpoint);
        var etcd = stage.Target.Etcd;
        var quota = (await etcd.Maintenance.StatusAsync(member, stage.Cancel)).DatabaseSize + Headroom;
        await LowerQuotaAsync(stage, host, quota);

        var maps = stage.Target.Api.Resources<V1ConfigMap>();
        List<string> fillers = [];
        stage.Fault("create large ConfigMaps until etcd is full");
        stage.Repairs.Add("delete them, and compact, defragment and disarm etcd", () => ReclaimAsync(stage, fillers, member, quota));
        await stage.UntilAsync("etcd has raised NOSPACE", async cancel =>
        {
            if ((await etcd.Maintenance.AlarmsAsync(member, cancel)).Count > 0)
                return true;
            var metadata = stage.Sandbox.Metadata($"filler-{fillers.Count}");
            fillers.Add(metadata.Name);
            var data = new Dictionary<string, string> { ["filler"] = new(' ', Headroom / 8) };
            await maps.CreateAsync(new() { Metadata = metadata, Data = data }, cancel);
            return false;
        });
        stage.Struck();
        await stage.HoldAsync();
    }

    /// <summary>Filling 8 GiB would take too long. The alarm of one member stops the writes of all.</summary>
    private static async Task LowerQuotaAsync(Stage stage, Host host, long quota)
    {
        var original = await File.ReadAllTextAsync(host.Paths.Manifest("etcd"), stage.Cancel);
        var pod = ManifestDifference.Parse(original);
        pod.Spec.Containers[0].Command.Add($"--quota-backend-bytes={quota}");
        stage.Cleanups.Add($"put back the quota in {host.Paths.Manifest("etcd")}", PutBackAsync);
        stage.Print($"restart etcd on {host.Name} with a quota of {quota >> 20} MiB");
        await RestartAsync(ApiYaml.Serialize(pod));
        await stage.SettleAsync();

        // If the API could not delete, as that of 0.12.0 cannot, the alarm is still raised.
        async Task PutBackAsync()
        {
            await RestartAsync(original);
            await stage.InsistAsync(async cancel =>
            {
                await new EtcdUpkeep(stage.Target.Etcd, stage.Target.Time).DisarmAsync(cancel);
                return null;
            });
        }

        async Task RestartAsync(string manifest)
        {
            var ended = await stage.EndOfAsync("etcd", host.Name);
            AtomicFile.Write(host.Paths.Manifest("etcd"), manifest, AtomicFile.Secret);
            await stage.InsistAsync(async cancel => await ended(cancel) ? null : "the kubelet does not restart etcd");
        }
    }

    private static async Task ReclaimAsync(Stage stage, List<string> fillers, Uri member, long quota)
    {
        var maps = stage.Target.Api.Resources<V1ConfigMap>();
        var upkeep = new EtcdUpkeep(stage.Target.Etcd, stage.Target.Time);
        stage.Seen.ExcuseRelists();
        // etcd compacts in the background, so the first defragmentation may come too early.
        await stage.InsistAsync(async cancel =>
        {
            foreach (var name in fillers)
            {
                if (await maps.FindAsync(stage.Sandbox.Namespace, name, cancel) is not null)
                    await maps.DeleteAsync(stage.Sandbox.Namespace, name, null, cancel);
            }
            await upkeep.CompactAsync(null, cancel);
            await upkeep.DefragmentAsync(stage, cancel);
            if ((await stage.Target.Etcd.Maintenance.StatusAsync(member, cancel)).DatabaseSize > quota - Headroom / 2)
                return "etcd does not shrink";
            await upkeep.DisarmAsync(cancel);
            return null;
        });
    }
}
