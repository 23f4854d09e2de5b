using System.Text.Json.Nodes;
using Ballast.Client;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Flags;
using Ballast.ControllerManager;
using Ballast.ControllerManager.CertificateSigning;
using Ballast.ControllerManager.Options;
using Ballast.ControllerManager.ServiceAccountTokens;
using Ballast.Scheduler;
using Ballast.TestClusters.Manifests;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.TestClusters.Hosting;

/// <summary>The controllers and the scheduler that the options ask for, each under the identity that it has in a real cluster.</summary>
internal sealed class Controllers(ClusterEnvironment environment, ApiServerHost server)
{
    private const string LocalStorage = $$"""
        apiVersion: storage.k8s.io/v1
        kind: StorageClass
        metadata: {name: local-path, annotations: {storageclass.kubernetes.io/is-default-class: "true"} }
        provisioner: {{LocalPath.Provisioner}}
        volumeBindingMode: WaitForFirstConsumer
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRoleBinding
        metadata: {name: "ballast:local-path-provisioner"}
        roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
        subjects: [{kind: ServiceAccount, namespace: kube-system, name: local-path-provisioner}]
        """;

    /// <summary>Without their controllers, these plugins would refuse every pod, or leave taints and finalizers for ever.</summary>
    private static readonly (string Plugin, string Controller)[] Dependents =
    [
        ("ServiceAccount", "serviceaccount"),
        ("TaintNodesByCondition", "nodelifecycle"),
        ("StorageObjectInUseProtection", "pvc-protection"),
        ("StorageObjectInUseProtection", "pv-protection"),
    ];

    private readonly List<Component> _running = [];

    private FeatureGates Gates => field ??= ParseGates(environment.Options.FeatureGates);

    private IReadOnlyList<ControllerDescriptor> Selected => field ??= environment.Options.Controllers.Count == 0 ? [] : Select();

    public IReadOnlyList<string> PluginsToDisable() => [.. Dependents.Where(d => !Has(d.Controller)).Select(d => d.Plugin).Distinct()];

    public void Start()
    {
        if (Selected.Count > 0)
            _running.Add(environment.Start("kube-controller-manager", RunControllersAsync));
        if (environment.Options.Scheduler)
            _running.Add(environment.Start("kube-scheduler", RunSchedulerAsync));
    }

    /// <summary>Waits for what a test's first requests rely on: the default ServiceAccount, StorageClass, and aggregated roles.</summary>
    public async Task WaitUntilReadyAsync(CancellationToken cancel)
    {
        if (Has("local-path-provisioner"))
            await new ManifestInstaller(environment, server).InstallAsync(Manifest.Parse(LocalStorage, nameof(LocalStorage)), cancel);
        if (Has("serviceaccount"))
            await WaitForAsync(AdminClient.PathOf("v1", "serviceaccounts", "default", "default"), _ => true);
        // What view may do reaches admin last, through edit.
        if (Has("clusterrole-aggregation"))
            await WaitForAsync(AdminClient.PathOf("rbac.authorization.k8s.io/v1", "clusterroles", null, "admin"), role =>
                role["rules"]?.ToJsonString().Contains("pods/log", StringComparison.Ordinal) == true
            );

        Task WaitForAsync(string path, Func<JsonObject, bool> isDone) =>
            environment.WaitAsync(
                "kube-controller-manager",
                async () => await server.Admin.FindAsync(path, cancel) is { } found && isDone(found) ? null : $"it has not made {path}",
                cancel
            );
    }

    public Task StopAsync() => Task.WhenAll(_running.Select(component => component.DisposeAsync().AsTask()));

    private bool Has(string alias) => Selected.Any(controller => controller.Alias == alias);

    private IReadOnlyList<ControllerDescriptor> Select()
    {
        try
        {
            return KnownControllers.Select(environment.Options.Controllers, Gates);
        }
        catch (UsageException unknown)
        {
            var names = string.Join(", ", KnownControllers.All.Select(controller => controller.Alias).Order(StringComparer.Ordinal));
            throw new TestClusterException($"Controllers: {unknown.Message}: {names}");
        }
    }

    private Task RunControllersAsync(CancellationToken stop)
    {
        var ca = new SigningFiles(environment.PathOf("ca.crt"), environment.PathOf("ca.key"));
        var options = new ControllerManagerOptions
        {
            Gates = Gates,
            RootCertificates = environment.Authority.Own.Certificate,
            Tokens = new() { Signer = TokenSigner.FromPem(server.ServiceAccountKey) },
            Signing = new()
            {
                KubeApiServerClient = ca,
                KubeletClient = ca,
                KubeletServing = ca,
            },
        };
        var controllers = new ControllerSet(Selected, options, KubeconfigOf("kube-controller-manager"), environment.Context)
        {
            IsScraped = false,
        };
        return controllers.RunAsync(stop);
    }

    private Task RunSchedulerAsync(CancellationToken stop) =>
        EmbeddedScheduler.RunAsync(KubeconfigOf("kube-scheduler"), Gates, environment.Context, stop);

    private string KubeconfigOf(string component) =>
        environment.WriteKubeconfig($"{component}.conf", server.Address, environment.Authority.Client($"system:{component}"));

    /// <summary>The API server warns of the gates that it does not know, so every name is taken here.</summary>
    private FeatureGates ParseGates(IReadOnlyList<string> items)
    {
        var version = environment.Options.Version;
        string[] known = [.. version.DefaultGates, .. items.Select(item => item.Split('=')[0].Trim())];
        return FeatureGates.Parse(items, known, [], version, NullLogger.Instance);
    }
}
