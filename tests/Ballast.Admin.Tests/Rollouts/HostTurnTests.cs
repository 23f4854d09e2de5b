using Ballast.Admin.Configuration;
using Ballast.Admin.Rollouts;
using Ballast.Client;
using Ballast.Testing;
using Ballast.Testing.Api;
using k8s.Models;

namespace Ballast.Admin.Tests.Rollouts;

public sealed class HostTurnTests
{
    private static readonly Substeps Quiet = new(_ => { });
    private static readonly ObjectCheck Check = new("v1", "ConfigMap", "data.robustness == 'healthy'") { Timeout = TimeSpan.Zero };

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_upgrade_knows_its_own_marks_also_on_a_node_that_the_user_has_cordoned_and_a_reboot_leaves_them()
    {
        using var server = new InMemoryApiServer();
        using var api = server.CreateClient();
        var nodes = api.Resources<V1Node>();
        await nodes.CreateAsync(
            new()
            {
                Metadata = new() { Name = "w1" },
                Spec = new() { Unschedulable = true },
            },
            Cancel
        );
        var upgrade = new HostTurn(api, "w1", new(), Quiet, TimeProvider.System);

        await upgrade.DrainAsync(Cancel);
        await new HostTurn(api, "w1", new(), Quiet, TimeProvider.System) { IsReboot = true }.ReturnAsync(Cancel);
        Assert.True(await upgrade.IsUnderWayAsync(Cancel));

        await upgrade.ReturnAsync(Cancel);
        var node = await nodes.GetAsync(null, "w1", Cancel);
        Assert.Equal((true, null), (node.Spec.Unschedulable, node.GetLabel(AssignedAddresses.ExcludeLabel)));
    }

    [Theory]
    [InlineData("healthy", "healthy", "True", "^acted$")]
    [InlineData("degraded", "healthy", "True", "^a health check.*does not hold for ConfigMap default/volume$")]
    [InlineData("healthy", "degraded", "True", "^acted; a health check.*default/volume$")]
    [InlineData("degraded", "degraded", "Unknown", "^acted$")]
    public async Task Unhealthy_storage_stops_the_run_but_no_repair(string before, string after, string ready, string expected) =>
        Assert.Matches(expected, await TurnAsync(Check, before, after, ready));

    [Fact]
    public async Task A_check_that_cannot_tell_fails()
    {
        Assert.Matches("^a health check.*matches no ConfigMap", await TurnAsync(Check with { Selector = "app=typo" }));
        Assert.Matches("^a health check.*has no kind Volume", await TurnAsync(Check with { Kind = "Volume" }));
        Assert.Matches("^a health check.*no such key", await TurnAsync(Check with { Condition = "data.typo != 'degraded'" }));
        Assert.Matches("^a health check.*not true or false", await TurnAsync(Check with { Condition = "data.robustness" }));
    }

    [Fact]
    public async Task A_check_does_not_wait_while_another_node_needs_repair()
    {
        var dead = new V1Node
        {
            Metadata = new() { Name = "w2" },
            Status = new() { Conditions = [new() { Type = "Ready", Status = "Unknown" }] },
        };
        var patient = Check with { Timeout = TimeSpan.FromSeconds(5) };

        Assert.Matches("^a health check still fails while w2 is down", await TurnAsync(patient, "degraded", arrange: AddAsync));
        Assert.Equal("acted", await TurnAsync(patient, arrange: AddAsync));
        dead.Spec = new() { Unschedulable = true };
        Assert.Matches("^a health check still fails after 5s", await TurnAsync(patient, "degraded", arrange: AddAsync));

        Task AddAsync(ApiClient api) => api.Resources<V1Node>().CreateAsync(dead, Cancel);
    }

    [Fact]
    public async Task A_blocked_drain_gives_the_node_back_so_that_the_next_run_checks_again()
    {
        var bare = new V1Pod
        {
            Metadata = new() { Name = "bare", NamespaceProperty = "default" },
            Spec = new() { NodeName = "w1" },
        };

        Assert.Matches(
            "^default/bare on w1 has no controller",
            await TurnAsync(Check, arrange: api => api.Resources<V1Pod>().CreateAsync(bare, Cancel))
        );
    }

    private static async Task<string> TurnAsync(
        ObjectCheck check,
        string before = "healthy",
        string after = "healthy",
        string ready = "True",
        Func<ApiClient, Task>? arrange = null
    )
    {
        using var server = new InMemoryApiServer();
        using var api = server.CreateClient();
        var (nodes, maps, events) = (api.Resources<V1Node>(), api.Resources<V1ConfigMap>(), new List<string>());
        await nodes.CreateAsync(
            new()
            {
                Metadata = new() { Name = "w1" },
                Status = new() { Conditions = [new() { Type = "Ready", Status = ready }] },
            },
            Cancel
        );
        await maps.CreateAsync(
            new()
            {
                Metadata = new() { Name = "volume", NamespaceProperty = "default" },
            },
            Cancel
        );
        await ReportAsync(before);
        await (arrange?.Invoke(api) ?? Task.CompletedTask);

        var failure = await Record.ExceptionAsync(() =>
            new HostTurn(api, "w1", new() { Checks = [check] }, Quiet, TimeProvider.System).RunAsync(ActAsync, Cancel)
        );

        Assert.NotEqual(true, (await nodes.GetAsync(null, "w1", Cancel)).Spec?.Unschedulable);
        return string.Join("; ", events.Append(failure?.Message).OfType<string>());

        Task ReportAsync(string robustness) => maps.MergePatchAsync("default", "volume", new { data = new { robustness } }, Cancel);

        async Task ActAsync()
        {
            Assert.True((await nodes.GetAsync(null, "w1", Cancel)).Spec.Unschedulable);
            events.Add("acted");
            await ReportAsync(after);
        }
    }
}
