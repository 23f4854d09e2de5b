using System.IO.Compression;
using System.Text;
using System.Text.Json;
using Ballast.Laboratory.Rehearsals;
using Ballast.Laboratory.Rehearsals.Checks;
using static Ballast.Laboratory.Tests.Rehearsals.States;

namespace Ballast.Laboratory.Tests.Rehearsals;

public sealed class CheckTests
{
    private const string AtRest = "observedGeneration: 2, replicas: 2, updatedReplicas: 2";

    private static readonly StoredItem Set = Owned("replicasets.apps", "shop/web-1", "Deployment", "web");
    private static readonly StoredItem Pod = Owned("pods", "shop/web-1-a", "ReplicaSet", "web-1");

    [Theory]
    [InlineData(AtRest, "!shop/web: 1 pod is replaced in the upgrade")]
    [InlineData("observedGeneration: 1, replicas: 2, updatedReplicas: 2", "")]
    [InlineData("observedGeneration: 2, replicas: 3, updatedReplicas: 1", "")]
    public void A_workload_rolls_only_if_it_was_at_rest(string status, string found)
    {
        var (before, after) = (State(Deployment(status), Set, Pod), State(Deployment(status), Set));

        Assert.Equal(found, Rollouts.Between(before, after, Stage.Upgraded).Text());
        Assert.Empty(ControllerChanges.Between(before, after, Stage.Upgraded));
    }

    [Fact]
    public void A_new_revision_is_a_roll_before_any_pod_goes()
    {
        var next = Owned("replicasets.apps", "shop/web-2", "Deployment", "web");
        var (before, after) = (State(Deployment(AtRest), Set, Pod), State(Deployment(AtRest), Set, next, Pod));

        Assert.Equal("!shop/web: it gets a new revision with this build", Rollouts.Between(before, after, Stage.Restored).Text());
        Assert.Empty(Rollouts.Between(before, before, Stage.Restored));
    }

    [Fact]
    public void A_pod_of_the_same_name_may_be_another()
    {
        var set = Item("statefulsets.apps", "shop/db", $"{{kind: StatefulSet, spec: {{replicas: 2}}, status: {{{AtRest}}}}}");
        var (old, now) = (Owned("pods", "shop/db-0", "StatefulSet", "db"), Owned("pods", "shop/db-0", "StatefulSet", "db", "uid: other,"));

        Assert.Equal(
            "!shop/db: 1 pod is replaced on the way back",
            Rollouts.Between(State(set, old), State(set, now), Stage.TakenBack).Text()
        );
    }

    [Theory]
    [InlineData("{data: {a: secret}}", "{data: {a: other}}", "a/x: data.a changes *", "a/x: data.a changes *")]
    [InlineData("{}", "{status: {conditions: [{type: Unused, status: 'True'}]}}", "", "a/x: status.conditions.Unused changes *")]
    [InlineData("{status: {conditions: [{type: A, message: x}]}}", "{status: {conditions: [{type: A, message: z}]}}", "", "")]
    [InlineData("{metadata: {generation: 1}}", "{metadata: {generation: 2, managedFields: [{}]}}", "", "")]
    [InlineData("{spec: {a: [], b: [{key: k, value: ''}]}}", "{spec: {b: [{key: k}]}}", "", "")]
    [InlineData(null, "{}", "a/x: is created *", "a/x: is created *")]
    [InlineData("{}", null, "a/x: is deleted *", "!a/x: is deleted *")]
    [InlineData("{metadata: {deletionTimestamp: '2026-01-01T00:00:00Z'}}", null, "", "")]
    public void Changes_are_named_without_values(string? old, string? now, string whenRestored, string whenUpgraded)
    {
        var (before, after) = (Of(old), Of(now));

        Assert.Equal(whenRestored.Replace("*", "with this build"), ControllerChanges.Between(before, after, Stage.Restored).Text());
        Assert.Equal(whenUpgraded.Replace("*", "in the upgrade"), ControllerChanges.Between(before, after, Stage.Upgraded).Text());

        static StoredState Of(string? yaml) => yaml is null ? State() : State(Item("things", "a/x", yaml));
    }

    [Theory]
    [InlineData("clusterroles.rbac.authorization.k8s.io", "system:controller:new", true)]
    [InlineData("clusterroles.rbac.authorization.k8s.io", "shop-admin", false)]
    [InlineData("serviceaccounts", "kube-system/new-controller", true)]
    [InlineData("configmaps", "kube-system/coredns", false)]
    public void What_the_control_plane_keeps_for_itself_is_no_change(string resource, string name, bool isSilent) =>
        Assert.Equal(isSilent, !ControllerChanges.Between(State(), State(Item(resource, name)), Stage.Upgraded).Any());

    [Fact]
    public void Only_a_new_reason_to_refuse_a_creation_counts()
    {
        var job = Item("jobs.batch", "a/x") with { CreateErrors = new() { ["spec.selector"] = "not generated" } };
        var worse = job with { CreateErrors = new(job.CreateErrors) { ["spec.new"] = "Required value" } };
        var stuck = job with { UpdateErrors = new() { ["spec.old"] = "Invalid value" } };

        Assert.Empty(ObjectChecks.Invalid(State(job), State(job)));
        Assert.Empty(ObjectChecks.Invalid(State(Set), State(Set with { CreateErrors = worse.CreateErrors })));
        Assert.Equal("!a/x: cannot be created again: spec.new: Required value", ObjectChecks.Invalid(State(job), State(worse)).Text());
        Assert.Equal("!a/x: cannot be updated: spec.old: Invalid value", ObjectChecks.Invalid(State(stuck), State(stuck)).Text());
    }

    [Fact]
    public void What_only_the_KMS_can_read_is_no_finding()
    {
        var backup = State(Unreadable("a/sealed"), Unreadable("a/torn"));
        var behindKms = new HashSet<string> { "secrets/a/sealed" };

        Assert.Equal("a/torn", Assert.Single(ObjectChecks.Unreadable(backup, behindKms)).Name);
        Assert.Equal(["objects that only the KMS can decrypt: secrets/a/sealed"], OutOfReach.Of(backup, behindKms, []));

        static StoredItem Unreadable(string name) => Item("secrets", name) with { Content = null, Unreadable = "no key" };
    }

    [Theory]
    [InlineData(
        "{kind: K, metadata: {managedFields: [{manager: bot, apiVersion: g/v1beta1}]}}",
        "!a/x: bot writes it as g/v1beta1 K, which is no longer served"
    )]
    [InlineData("{kind: K, metadata: {managedFields: [{manager: bot, apiVersion: g/v1alpha1}]}}", "")]
    [InlineData(
        "{metadata: {ownerReferences: [{apiVersion: g/v1alpha1, kind: K}]}}",
        "a/x: its owner is a g/v1alpha1 K, which this build does not serve"
    )]
    [InlineData("{metadata: {ownerReferences: [{apiVersion: aggregated/v1, kind: K}]}}", "")]
    [InlineData("{metadata: {annotations: {kubectl.kubernetes.io/last-applied-configuration: '{'}}}", "")]
    public void Traces_of_removed_APIs_are_found(string yaml, string found)
    {
        var state = State(Item("things.g", "a/x", yaml));

        Assert.Equal(found, RemovedApis.InUse(state.Serving("g/v1 K", "g/v1beta1 K"), state.Serving("g/v1 K")).Text());
    }

    [Fact]
    public void Objects_of_a_kind_that_goes_are_named_but_not_leftovers()
    {
        var (thing, leftover) = (Item("things", "a/x"), Item("podsecuritypolicy", "old") with { IsServed = false });

        Assert.Equal(
            "!a/x: its kind is no longer served",
            RemovedApis.InUse(State(thing, leftover), State(thing with { IsServed = false }, leftover)).Text()
        );
    }

    [Theory]
    [InlineData("deployed", "!a/x: this release of Helm has a g/v1beta1 K, which is no longer served")]
    [InlineData("superseded", "")]
    public void A_release_of_Helm_is_unpacked(string status, string found)
    {
        const string Manifest = "---\n# Source: a\napiVersion: g/v1\nkind: K\n---\nkind: K\napiVersion: \"g/v1beta1\"\nspec:\n  kind: L\n";
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Fastest))
            JsonSerializer.Serialize(gzip, new { manifest = Manifest });
        var release = Convert.ToBase64String(Encoding.ASCII.GetBytes(Convert.ToBase64String(packed.ToArray())));
        var state = State(
            Item(
                "secrets",
                "a/x",
                $"{{type: helm.sh/release.v1, metadata: {{labels: {{status: {status}}}}}, data: {{release: '{release}'}}}}"
            )
        );

        Assert.Equal(found, RemovedApis.InUse(state.Serving("g/v1 K", "g/v1beta1 K"), state.Serving("g/v1 K")).Text());
    }

    [Theory]
    [InlineData("v1", "")]
    [InlineData("v2", "!shop/bare: it has no controller, so the upgrade stops at its node")]
    public void A_bare_pod_stops_only_an_upgrade_that_drains(string build, string found)
    {
        const string Mirror = "metadata: {annotations: {kubernetes.io/config.mirror: x}}";
        var server = Item(
            "pods",
            "kube-system/kube-apiserver-a",
            $"{{{Mirror}, spec: {{nodeName: a, containers: [{{image: 'b/s:v1'}}]}}}}"
        );

        Assert.Equal(found, BarePods.In(State(server, Pod, Item("pods", "shop/bare", "spec: {nodeName: a}")), build).Text());
    }

    private static StoredItem Deployment(string status) =>
        Item(
            "deployments.apps",
            "shop/web",
            $"{{kind: Deployment, metadata: {{generation: 2}}, spec: {{replicas: 2}}, status: {{{status}}}}}"
        );

    private static StoredItem Owned(string resource, string name, string kind, string owner, string more = "") =>
        Item(
            resource,
            name,
            $$"""
            metadata: { {{more}} ownerReferences: [{apiVersion: apps/v1, kind: {{kind}}, name: {{owner}}, uid: shop/{{owner}}, controller: true}] }
            spec: {nodeName: a}
            """
        );
}
