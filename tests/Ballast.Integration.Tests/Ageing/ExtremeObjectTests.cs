using System.Net;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Schemas;
using Ballast.Client;
using Ballast.Integration.Tests.Clusters;
using Ballast.Testing;
using k8s.Autorest;

namespace Ballast.Integration.Tests.Ageing;

/// <summary>Tenants have the least and greatest values that the API accepts. Their pods are hollow, and a quota keeps them few.</summary>
[Trait("Category", "Long")]
public sealed class ExtremeObjectTests(ITestOutputHelper output)
{
    private const int Rounds = 6;
    private const int Tenants = 4;

    private const string Healthy = """
        apiVersion: v1
        kind: List
        items:
          - {apiVersion: v1, kind: ResourceQuota, metadata: {name: web}, spec: {hard: {pods: "20"}}}
          - {apiVersion: v1, kind: Service, metadata: {name: web}, spec: {selector: &app {app: web}, ports: [{port: 80}]}}
          - apiVersion: apps/v1
            kind: Deployment
            metadata: {name: web}
            spec: &spec
              minReadySeconds: 1
              selector: {matchLabels: *app}
              template: {metadata: {labels: *app}, spec: {containers: &containers [{name: a, image: a}]}}
          - {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: web}, spec: *spec}
          - {apiVersion: apps/v1, kind: DaemonSet, metadata: {name: web}, spec: *spec}
          - {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web}, spec: {minAvailable: 1, selector: {matchLabels: *app}}}
          - apiVersion: batch/v1
            kind: Job
            metadata: {name: late}
            spec:
              activeDeadlineSeconds: 2
              ttlSecondsAfterFinished: 1
              template: {spec: {restartPolicy: Never, nodeSelector: {has: none}, containers: *containers}}
        """;

    private readonly Random _random = new(Seed.OfThisRun());

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Healthy_objects_beside_them_are_reconciled_scheduled_and_served_also_by_the_next_leaders()
    {
        await using var cluster = await TestCluster.UpAsync("--control-planes", "1", "--workers", "2");
        using var api = ClientFactory.Create(cluster.Kubeconfig, "extremes");
        var (kinds, daemons) = (new AnyKind(api), Census.Daemons(cluster));

        for (var number = 1; number <= Rounds * Tenants; number++)
        {
            // The longest names of a CronJob, and of a namespace.
            var name = $"{(char)('a' + number)}".PadRight(_random.GetItems([1, 9, 52, 63], 1)[0], 'x');
            await CreateAsync(cluster, kinds, new(name, number));
            await ReportAsync(kinds, name);
            if (number % Tenants == 0)
                await AssertHealthyAsync(cluster, kinds);
            Assert.Equal(daemons, Census.Daemons(cluster));
        }

        foreach (var daemon in (string[])["kube-controller-manager@control-plane-1", "kube-scheduler@control-plane-1", "kubelet@worker-1"])
            (await cluster.BallastAsync("component", "kill", daemon)).MustSucceed();
        await AssertHealthyAsync(cluster, kinds);
        // An exception in one object's turn would be retried for as long as that object exists.
        var logged = await Shell.RunAsync("grep", ["-rh", "-m1", "--include=*.log", "^E.*Exception", cluster.HostsFolder]);
        Assert.True(logged.Code == 1, logged.Output + logged.Error);
    }

    private async Task CreateAsync(TestCluster cluster, AnyKind kinds, Tenant tenant)
    {
        await cluster.KubectlAsync("create", "namespace", tenant.Name);
        await cluster.KubectlAsync("create", "quota", "few", "--hard=count/pods=12", "-n", tenant.Name);
        await cluster.KubectlAsync("wait", "quota/few", "--for=jsonpath={.status.used}", "-n", tenant.Name, "--timeout=60s");
        foreach (var document in tenant.Objects.Where(document => document.Kind != "Namespace"))
        {
            var values = await ExtremeValues.PutIntoAsync(document, SchemaOf(AnyKind.KindOf(document)), share: 0.25, _random, () =>
                IsAcceptedAsync(kinds.CreateAsync(document, dryRun: true))
            );
            if (await IsAcceptedAsync(kinds.CreateAsync(document)))
                Print(document.Kind, document, values);
        }
    }

    /// <summary>Writes the status of the tenant's objects, and of what controllers have made for them.</summary>
    private async Task ReportAsync(AnyKind kinds, string tenant)
    {
        await Task.Delay(TimeSpan.FromSeconds(2), Cancel);
        foreach (var resource in (await kinds.StoredAsync()).Where(resource => resource.Subresources.Contains("status")))
        {
            var schema = SchemaOf(resource.Resource.GroupVersion.WithKind(resource.Kind)).Field("status")!;
            foreach (var document in await resource.Client.ListDocumentsAsync(resource.IsNamespaced ? tenant : null, Cancel))
            {
                if (document.Name.Split('.', '-')[0] is var owner && !tenant.StartsWith(owner, StringComparison.Ordinal))
                    continue;
                var status = document["status"]?.DeepClone().AsObject() ?? [];
                var patch = new JsonObject { ["status"] = status };
                var values = await ExtremeValues.PutIntoAsync(status, schema, share: 1, _random, () =>
                    IsAcceptedAsync(
                        resource.Client.MergePatchAsync(document.Namespace, document.Name, patch.ToJsonString(), Cancel, "status")
                    )
                );
                Print($"status of {resource.Kind}", document, values);
            }
        }
    }

    private static async Task AssertHealthyAsync(TestCluster cluster, AnyKind kinds)
    {
        await cluster.KubectlAsync("create", "namespace", "healthy");
        await cluster.KubectlWithAsync(Healthy, "create", "-n", "healthy", "-f", "-");
        await WaitAsync("deployment/web", "condition=Available");
        await WaitAsync("statefulset/web", "jsonpath={.status.availableReplicas}=1");
        await WaitAsync("daemonset/web", "jsonpath={.status.numberAvailable}=2");
        await WaitAsync("pdb/web", "jsonpath={.status.disruptionsAllowed}=3");
        await WaitAsync("endpoints/web", "jsonpath={.subsets[0].addresses[0].ip}");
        await WaitAsync("job/late", "delete");
        var all = string.Join(',', (await kinds.StoredAsync()).Select(resource => resource.Resource.GroupResource));
        await cluster.KubectlAsync("get", all, "-A", "-o", "wide");
        Assert.NotEmpty((await cluster.StatusAsync())["hosts"]!.AsArray());
        await cluster.KubectlAsync("delete", "namespace", "healthy", "--timeout=60s");

        Task WaitAsync(string what, string until) => cluster.KubectlAsync("wait", "-n", "healthy", what, $"--for={until}", "--timeout=60s");
    }

    private static Schema SchemaOf(GroupVersionKind kind) => SchemaCatalog.BuiltIn.Find(kind) ?? Schema.Any;

    private static async Task<bool> IsAcceptedAsync(Task write)
    {
        try
        {
            await write;
            return true;
        }
        catch (HttpOperationException refusal) when (refusal.Response.StatusCode < HttpStatusCode.InternalServerError)
        {
            return false;
        }
    }

    private void Print(string what, JsonObject document, List<string> values)
    {
        if (values.Count > 0)
            output.WriteLine($"{what} {document.Name}: {string.Join(' ', values)}");
    }
}
