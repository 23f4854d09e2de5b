using System.Net;
using Ballast.Admin.Setup;
using Ballast.Client;
using Ballast.Drills.Checks;
using Ballast.Drills.Stages;
using Ballast.Drills.Workloads;
using k8s.Models;

namespace Ballast.Drills.Scenarios;

internal sealed class HolderWithoutApi()
    : Scenario("holder-without-api", "The worker that holds a Service's address loses the API, and a pod is replaced. The address moves.")
{
    private static readonly Limit Served = Measure.Until("application served", "no request went to the old pod any more").AtMost(40);

    internal override IReadOnlyList<Limit> Limits => [Served, NothingFails, LeadersStay, Measure.Recovery.AtMost(60)];

    internal override async Task PlayAsync(Stage stage)
    {
        var address = await PublishAsync(stage);
        var application = stage.Target.Application!;
        var pods = stage.Target.Api.Resources<V1Pod>();
        var holder = "";
        await stage.UntilAsync($"a worker serves {address}", async cancel =>
            await application.AnswersSteadilyAsync(address, cancel)
            && stage.Target.Workers.Contains(holder = stage.Target.Cluster.HolderOf(address.Address) ?? "")
        );
        var old = (await application.ReadyPodsAsync(stage.Cancel)).First(pod => pod.Spec.NodeName != holder);

        application.Avoid([holder]);
        await stage.ImpairAsync(
            holder,
            "is cut off from the API",
            new() { CutOffFrom = [.. stage.Target.ControlPlanes, .. stage.Target.Cluster.Balancers] }
        );
        await pods.TryDeleteAsync(old, stage.Cancel);
        await stage.ExpectAsync(Served, async cancel =>
            await pods.FindAsync(old.Namespace(), old.Name(), cancel) is null && await application.AnswersSteadilyAsync(address, cancel)
        );
        await stage.HoldAsync(seconds: 1);
    }

    private static async Task<IPEndPoint> PublishAsync(Stage stage)
    {
        _ = stage.Up; // Only there is the drill on the holder's link.
        stage.RequireHostsThatVanish();
        await stage.ApplicationHostsAsync();
        Stage.Require(stage.Target.Application!.Answers, "it needs real containers");
        var cluster = await ClusterObjects.ConfigurationAsync(stage.Target.Api, stage.Cancel);
        Stage.Require(
            cluster is { LoadBalancerServices: { Enabled: true, Pool.Count: > 0 }, Bgp: null },
            "it needs a pool of addresses on the hosts' link"
        );

        var services = stage.Target.Api.Resources<V1Service>();
        var ns = stage.Sandbox.Namespace;
        stage.Cleanups.Add("give the address back", () => SetTypeAsync("NodePort", CancellationToken.None));
        var service = await SetTypeAsync("LoadBalancer", stage.Cancel);
        await stage.UntilAsync("the application has an address", async cancel =>
            AssignedAddresses.Of(service = await services.GetAsync(ns, Application.Name, cancel)).Any()
        );
        return new(IPAddress.Parse(AssignedAddresses.Of(service).First()), service.Spec.Ports[0].Port);

        Task<V1Service> SetTypeAsync(string type, CancellationToken cancel) =>
            services.MergePatchAsync(ns, Application.Name, new V1Service { Spec = new() { Type = type } }, cancel);
    }
}
