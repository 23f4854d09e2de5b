using System.Text.Json.Nodes;
using Ballast.ApiServer.Admission.Webhooks;
using Ballast.ApiServer.Registry;
using Ballast.Testing;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.ApiServer.Tests.Extensions;

/// <summary>Webhooks with <c>failurePolicy: Ignore</c> that take the review and never answer.</summary>
public sealed class SilentWebhookTests(ExtensionFixture fixture) : ExtensionTest(fixture)
{
    private const string Leases = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases?dryRun=All&timeout=8s";
    private const string Lease = "metadata: {name: kube-scheduler}";
    private const string Nodes = "/api/v1/nodes?dryRun=All";
    private const string Own = "metadata: {name: $NS}";

    private HttpClient Node => field ??= Fixture.Server.ClientFor($"system:node:{Namespace}", "system:nodes");

    [Fact]
    public async Task Leaders_and_nodes_keep_their_leases_however_many_hang_and_the_webhook_is_named()
    {
        await WebhooksAsync("mutating", [.. Enumerable.Range(0, 8).Select(i => Hanging($"hangs{i}"))]);
        await WebhooksAsync("validating", Hanging("hangs-too"));

        var replies = await Task.WhenAll(
            PostAsync(Leases, Lease, Fixture.Server.ClientFor("system:kube-scheduler")),
            PostAsync("/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases?timeout=8s", Own, Node)
        );

        Assert.All(replies, reply => reply.Succeeded());
        Assert.Matches("fail_safe_last_timestamp_seconds.name=\"hangs-too", await ExportedMetrics.ReadAsync());
        await Eventually.TrueAsync(() => IsReportedAsync("hangs0"));
    }

    [Fact]
    public async Task One_that_answers_keeps_its_say_beside_one_that_hangs()
    {
        Serve("denies", "allowed: false");
        await WebhooksAsync("validating", Hanging("beside"), Hook("denies", "leases", "failurePolicy: Ignore"));

        await Eventually.TrueAsync(async () => (await PostAsync(Leases, Lease)).Code == 400);
    }

    [Fact]
    public async Task A_slow_one_keeps_its_say_on_all_but_the_clusters_leases()
    {
        var answer = new TaskCompletionSource<string>();
        Serve("slow", _ => answer.Task);
        await WebhooksAsync("validating", Hook("slow", "leases, nodes", "failurePolicy: Ignore"));
        Task<Reply>[] waiting = [PostAsync(Nodes, Own, Node), PostAsync("/apis/coordination.k8s.io/v1/namespaces/$NS/leases", Own)];
        await Eventually.TrueAsync(() => Reviews.Count >= 2);

        await CreateAsync(Leases, Lease);
        answer.SetResult("allowed: false");

        Assert.All(await Task.WhenAll(waiting), reply => reply.Refused(400, "denied the request"));
    }

    [Fact]
    public async Task After_a_whole_timeout_a_node_waits_no_more_until_it_answers_again()
    {
        await WebhooksAsync("mutating", Hanging("returns", "nodes", seconds: 1));

        (await PostAsync(Nodes, Own, Node)).Succeeded();
        (await PostAsync(Nodes, Own, Node)).Succeeded();
        await Eventually.TrueAsync(() => IsReportedAsync("returns"));

        Serve("returns", "allowed: false");
        await Eventually.TrueAsync(async () => (await PostAsync(Nodes, Own, Node)).Code == 400);
    }

    [Fact]
    public void One_that_hangs_only_on_some_objects_is_not_silent()
    {
        var time = new FakeTimeProvider();
        var (silence, started) = (new WebhookOutage(time), time.GetTimestamp());
        time.Advance(TimeSpan.FromSeconds(1));

        silence.Answered();
        silence.TimedOut(started, "timeout");

        Assert.Null(silence.Reason);
    }

    private JsonObject Hanging(string name, string resources = "leases", int seconds = 30)
    {
        Serve(name, _ => new TaskCompletionSource<string>().Task);
        return Hook(name, resources, $"{{failurePolicy: Ignore, timeoutSeconds: {seconds}}}");
    }

    private async Task<bool> IsReportedAsync(string name) =>
        (await GetAsync("/api/v1/events?fieldSelector=reason=WebhookBypassed"))
            .Objects("items")
            .Any(e => e.Text("message").Contains($"\"{name}.example.com\" does not answer", StringComparison.Ordinal));
}
