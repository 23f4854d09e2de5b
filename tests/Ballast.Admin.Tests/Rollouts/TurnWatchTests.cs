using Ballast.Admin.Configuration;
using Ballast.Admin.Rollouts;
using Ballast.Client;
using Ballast.Testing.Api;
using k8s.Models;

namespace Ballast.Admin.Tests.Rollouts;

public sealed class TurnWatchTests : IDisposable
{
    private static readonly ObjectCheck Check = new("v1", "Node", "!has(spec.unschedulable)") { Timeout = TimeSpan.Zero };

    private readonly InMemoryApiServer _server = new();
    private readonly ApiClient _api;

    public TurnWatchTests() => _api = _server.CreateClient();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _api.Dispose();
        _server.Dispose();
    }

    [Theory]
    [InlineData("", null)]
    [InlineData("pressure", "gained the condition DiskPressure")]
    [InlineData("eviction", "stopped the pod default/web-1: Evicted")]
    [InlineData("own limit", null)]
    [InlineData("check", "does not hold for Node w1")]
    public async Task What_is_new_after_the_turn_is_harm(string fault, string? harm)
    {
        var found = await HarmAsync(before: "", after: fault);

        Assert.Equal(harm is null, found is null);
        Assert.Contains(harm ?? "", found ?? "", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("pressure", "")]
    [InlineData("pressure", "eviction")]
    [InlineData("eviction", "")]
    [InlineData("check", "")]
    public async Task A_fault_that_the_host_had_before_holds_up_no_change(string before, string after) =>
        Assert.Null(await HarmAsync(before, after));

    [Fact]
    public async Task A_condition_that_the_former_build_did_not_report_holds_up_no_upgrade() =>
        Assert.Null(await HarmAsync(before: "", after: "pressure", isUpgrade: true));

    private async Task<string?> HarmAsync(string before, string after, bool isUpgrade = false)
    {
        var ready = new V1NodeStatus { Conditions = [new() { Type = "Ready", Status = "True" }] };
        await _api.Resources<V1Node>()
            .CreateAsync(
                new()
                {
                    Metadata = new() { Name = "w1" },
                    Spec = new(),
                    Status = ready,
                },
                Cancel
            );
        var watch = new TurnWatch(_api, "w1", new() { Drains = isUpgrade, Checks = [Check] }, new Substeps(_ => { }), TimeProvider.System);

        foreach (var name in (string[])["web-0", "web-1"])
        {
            V1Pod pod = new()
            {
                Metadata = new() { Name = name, NamespaceProperty = "default" },
                Spec = new() { NodeName = "w1", Containers = [] },
                Status = new() { Phase = "Running" },
            };
            await _api.Resources<V1Pod>().CreateAsync(pod, Cancel);
        }

        await CauseAsync(before, pod: "web-0");
        var baseline = await watch.BeginAsync(isCanary: false, restartsKubelet: true, Cancel);
        await CauseAsync(after, pod: "web-1");
        return await watch.FindHarmAsync(baseline, TimeSpan.Zero, Cancel);
    }

    private async Task CauseAsync(string fault, string pod)
    {
        const string Pressure = """{"status":{"conditions":[{"type":"Ready","status":"True"},{"type":"DiskPressure","status":"True"}]}}""";
        var nodes = _api.Resources<V1Node>();
        if (fault == "pressure")
            await nodes.MergePatchAsync(null, "w1", Pressure, Cancel, subresource: "status");
        if (fault == "check")
            await nodes.MergePatchAsync(null, "w1", """{"spec":{"unschedulable":true}}""", Cancel);
        if (fault is not ("eviction" or "own limit"))
            return;
        V1PodStatus evicted = new() { Phase = "Failed", Reason = "Evicted" };
        if (fault == "eviction")
            evicted.Conditions = [new() { Type = "DisruptionTarget", Status = "True" }];
        await _api.Resources<V1Pod>().MergePatchAsync("default", pod, new V1Pod { Status = evicted }, Cancel, subresource: "status");
    }
}
