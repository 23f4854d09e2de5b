using System.Text.Json.Nodes;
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
        "etcd is filled beyond its quota and refuses writes. It is compacted and defragmented, and its alarm is cleared."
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
        var filler = await maps.CreateAsync(new() { Metadata = stage.Sandbox.Metadata("filler") }, stage.Cancel);
        stage.Fault("rewrite a large ConfigMap until etcd is full");
        stage.Repairs.Add("compact, defragment and disarm etcd", () => ReclaimAsync(stage, member, quota));
        await stage.UntilAsync("etcd has raised NOSPACE", async cancel =>
        {
            if ((await etcd.Maintenance.AlarmsAsync(member, cancel)).Count > 0)
                return true;
            var patch = new JsonObject { ["data"] = new JsonObject { ["filler"] = $"{stage.Seen.Now}".PadRight(Headroom / 8) } };
            await maps.MergePatchAsync(stage.Sandbox.Namespace, filler.Metadata.Name, patch, cancel);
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
        stage.Cleanups.Add($"put back the quota in {host.Paths.Manifest("etcd")}", () => RestartAsync(original));
        stage.Print($"restart etcd on {host.Name} with a quota of {quota >> 20} MiB");
        await RestartAsync(ApiYaml.Serialize(pod));
        await stage.SettleAsync();

        async Task RestartAsync(string manifest)
        {
            var ended = await stage.EndOfAsync("etcd", host.Name);
            AtomicFile.Write(host.Paths.Manifest("etcd"), manifest, AtomicFile.Secret);
            await stage.InsistAsync(async cancel => await ended(cancel) ? null : "the kubelet does not restart etcd");
        }
    }

    private static async Task ReclaimAsync(Stage stage, Uri member, long quota)
    {
        var upkeep = new EtcdUpkeep(stage.Target.Etcd, stage.Target.Time);
        stage.Seen.ExcuseRelists();
        // etcd compacts in the background, so the first defragmentation may come too early.
        await stage.InsistAsync(async cancel =>
        {
            await upkeep.CompactAsync(null, cancel);
            await upkeep.DefragmentAsync(stage, cancel);
            if ((await stage.Target.Etcd.Maintenance.StatusAsync(member, cancel)).DatabaseSize > quota - Headroom / 2)
                return "etcd does not shrink";
            await upkeep.DisarmAsync(cancel);
            return null;
        });
    }
}
