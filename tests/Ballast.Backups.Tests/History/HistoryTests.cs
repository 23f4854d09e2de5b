using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.Admin;
using Ballast.Backups.History;
using Ballast.Backups.Tests.ChangeLogs;
using Ballast.Etcd;

namespace Ballast.Backups.Tests.History;

public sealed class HistoryTests : LoggedEtcd
{
    [Fact]
    public async Task Changes_events_leaders_and_remediations_are_one_timeline()
    {
        await using var leader = await RunAsync();
        await PutAsync("deployments/prod/web", Web(3, "1"), 0, WriteAuthor.Of("/registry/", "alice"));
        var scaled = await PutAsync("deployments/prod/web", Web(0, "2"));
        await PutAsync("events/prod/web.1", """{"involvedObject":{"kind":"Deployment","name":"web"},"reason":"Scaled","message":"down"}""");
        await DeleteAsync("events/prod/web.1");
        await DeleteAsync("deployments/prod/web", WriteAuthor.Of("/registry/", "bob"));
        await PutAsync("services/specs/prod-2/web", """{"kind":"Service"}""");
        await PutAsync("leases/kube-system/l", """{"kind":"Lease","spec":{"holderIdentity":"a"}}""");
        await PutAsync("leases/kube-system/l", """{"kind":"Lease","spec":{"holderIdentity":"b"}}""");
        await PutAsync("configmaps/kube-system/ballast-remediation", """{"kind":"ConfigMap"}""");
        const string Actions = """[{"kind":"Eviction","target":"n1","reason":"dead","time":"2027-01-01T00:00:00Z"}]""";
        await LogAsync("configmaps/kube-system/ballast-remediation", JsonSerializer.Serialize(new { data = new { actions = Actions } }));

        string[] web =
        [
            "created deployment/web alice",
            "changed deployment/web helm spec.replicas: 3 → 0",
            "event deployment/web  Scaled: down",
            "deleted deployment/web bob",
        ];
        Assert.Equal(web, await LinesAsync(new(ObjectSelection.Parse([], "prod")) { Limit = 9 }));
        Assert.Equal(web, await LinesAsync(new(ObjectSelection.Parse(["deploy", "web"])) { Limit = 9 }));
        Assert.Equal(web[1..2], await LinesAsync(new(ObjectSelection.Parse([])) { Limit = 1, Until = new(Revision: scaled) }));
        Assert.Equal(
            web[3..],
            await LinesAsync(new(ObjectSelection.Parse([], labels: "app")) { Limit = 9, Since = new(Revision: scaled) })
        );
        Assert.Equal(web[..1], await LinesAsync(new(ObjectSelection.Parse([])) { Limit = 9, User = "ali" }));
        Assert.Equal(
            ["leader lease/l  a → b", "created configmap/ballast-remediation", "remediation n1  Eviction: dead"],
            await LinesAsync(new(ObjectSelection.Parse([], "kube-system")) { Limit = 3 })
        );

        static string Web(int replicas, string time) =>
            $$"""{"kind":"Deployment","metadata":{"labels":{"app":""},"managedFields":[{"manager":"helm","time":"{{time}}"}]},"spec":{"replicas":{{replicas}} } }""";
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_values_of_Secrets_show_only_if_asked_for(bool asked)
    {
        await using var leader = await RunAsync();
        await PutAsync("secrets/a/s", """{"kind":"Secret","metadata":{"annotations":{"last-applied":"hunter1"}},"data":{"p":"hunter1"}}""");
        await PutAsync("secrets/a/s", """{"kind":"Secret","data":{"p":"hunter2"}}""");
        await DeleteAsync("secrets/a/s");
        await LogAsync("end");

        var timeline = await new HistorySearch(ObjectSelection.Parse(["secret"]))
        {
            Limit = 9,
            WithDiff = true,
            ShowsSecrets = asked,
        }.RunAsync(Store, null, Cancel);
        Assert.Equal(3, timeline.Entries.Count(entry => entry.Diff!.Any(field => field.Path == "data.p")));
        Assert.Equal(asked, JsonSerializer.Serialize(timeline).Contains("hunter", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Types_are_those_of_kubectl_and_a_mistyped_one_is_no_empty_history()
    {
        await using var leader = await RunAsync();
        await PutAsync("apiextensions.k8s.io/customresourcedefinitions/geese.example.com", Definition("geese", "gs"));
        await PutAsync("example.com/geese/a/g", """{"kind":"Goose"}""");
        await PutAsync("example.com/mice/a/m", """{"kind":"Mouse"}""");
        await PutAsync("deployments/a/d", """{"kind":"Deployment"}""");
        await LogAsync("configmaps/a/c", """{"kind":"ConfigMap"}""");

        Assert.Equal(["created goose/g"], await LinesAsync(Search("gs")));
        Assert.Equal(["created mouse/m"], await LinesAsync(Search("ms")));
        Assert.Equal(["created deployment/d"], await LinesAsync(Search("all")));
        Assert.Empty(await LinesAsync(Search("networkpolicies")));
        Assert.Equal(2, (await Assert.ThrowsAsync<ClusterException>(() => LinesAsync(Search("cm,deploymnet")))).ExitCode);
        var withoutCluster = await new HistorySearch(ObjectSelection.Parse(["ms"])) { Limit = 9 }.RunAsync(Store, Uid, Cancel);
        Assert.Contains("is no built-in type", Assert.Single(withoutCluster.Notes), StringComparison.Ordinal);

        static HistorySearch Search(string type) =>
            new(ObjectSelection.Parse([type]))
            {
                Limit = 9,
                LiveDefinitions = _ => Task.FromResult<List<JsonObject>?>([JsonNode.Parse(Definition("mice", "ms"))!.AsObject()]),
            };

        static string Definition(string plural, string shortName) =>
            $$"""{"spec": {"group": "example.com", "names": {"plural": "{{plural}}", "shortNames": ["{{shortName}}"]} } }""";
    }

    [Theory]
    [InlineData("pods.foo", 0)]
    [InlineData("deployments.batch", 0)]
    [InlineData("deployments.example.com", 0)]
    [InlineData("deploy.apps", 1)]
    [InlineData("ingresses.networking.k8s.io", 1)]
    public async Task A_built_in_type_is_only_in_its_own_group(string type, int count)
    {
        await using var leader = await RunAsync();
        await PutAsync("pods/a/p", """{"kind":"Pod"}""");
        await PutAsync("ingress/a/i", """{"kind":"Ingress"}""");
        await LogAsync("deployments/a/d", """{"kind":"Deployment"}""");

        Assert.Equal(count, (await LinesAsync(new(ObjectSelection.Parse([type])) { Limit = 9 })).Count());
    }

    [Fact]
    public async Task A_selector_tells_of_the_labels_that_it_cannot_read()
    {
        await using var leader = await RunAsync();
        await LogAsync("secrets/a/s", "k8s:enc:secretbox:v1:key1:abc");

        var timeline = await new HistorySearch(ObjectSelection.Parse([], labels: "a=db")) { Limit = 9 }.RunAsync(Store, Uid, Cancel);

        Assert.Contains("encrypted at rest", Assert.Single(timeline.Notes), StringComparison.Ordinal);
    }

    [Fact]
    public void An_empty_variable_or_a_malformed_selector_selects_nothing()
    {
        Assert.Throws<ClusterException>(() => ObjectSelection.Parse(["namespace/"]));
        Assert.Throws<ClusterException>(() => ObjectSelection.Parse(["namespace", ""]));
        Assert.Throws<ClusterException>(() => ObjectSelection.Parse(["cm"], ns: ""));
        Assert.Throws<ClusterException>(() => ObjectSelection.Parse(["cm"], labels: ""));
        Assert.Throws<ClusterException>(() => ObjectSelection.Parse(["cm"], labels: "a in"));
    }

    private async Task<IEnumerable<string>> LinesAsync(HistorySearch search) =>
        (await search.RunAsync(Store, Uid, Cancel)).Entries.Select(e =>
            $"{e.Action} {e.Object} {e.User ?? e.Manager} {e.Summary}".TrimEnd()
        );
}
