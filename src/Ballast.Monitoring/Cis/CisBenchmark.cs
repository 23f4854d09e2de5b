using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Linux;
using static Ballast.Monitoring.Cis.CisCheck;

namespace Ballast.Monitoring.Cis;

/// <summary>The automated checks of the CIS Kubernetes Benchmark 1.12, under its numbers.</summary>
public static class CisBenchmark
{
    private const string Server = "kube-apiserver";
    private const string Manager = "kube-controller-manager";
    private const string Scheduler = "kube-scheduler";
    private const string Etcd = "etcd";
    private const string Kubelet = "kubelet";
    private const string Enabled = "enable-admission-plugins";
    private const string Disabled = "disable-admission-plugins";

    internal static IReadOnlyList<CisCheck> Checks { get; } =
    [
        new("1.1.1", Server, "The API server's manifest is private", Mode(Manifest)),
        new("1.1.2", Server, "The API server's manifest belongs to root", Owner(Manifest)),
        new("1.1.3", Manager, "The controller manager's manifest is private", Mode(Manifest)),
        new("1.1.4", Manager, "The controller manager's manifest belongs to root", Owner(Manifest)),
        new("1.1.5", Scheduler, "The scheduler's manifest is private", Mode(Manifest)),
        new("1.1.6", Scheduler, "The scheduler's manifest belongs to root", Owner(Manifest)),
        new("1.1.7", Etcd, "etcd's manifest is private", Mode(Manifest)),
        new("1.1.8", Etcd, "etcd's manifest belongs to root", Owner(Manifest)),
        new("1.1.11", Etcd, "etcd's data is private", Mode(EtcdData, "700")),
        new("1.1.12", Etcd, "etcd's data belongs to the user etcd", Owner(EtcdData, "etcd:etcd")),
        new("1.1.13", Server, "Administrators' kubeconfigs are private", Mode(Administrators)),
        new("1.1.14", Server, "Administrators' kubeconfigs belong to root", Owner(Administrators)),
        new("1.1.15", Scheduler, "The scheduler's kubeconfig is private", Mode(Kubeconfig)),
        new("1.1.16", Scheduler, "The scheduler's kubeconfig belongs to root", Owner(Kubeconfig)),
        new("1.1.17", Manager, "The controller manager's kubeconfig is private", Mode(Kubeconfig)),
        new("1.1.18", Manager, "The controller manager's kubeconfig belongs to root", Owner(Kubeconfig)),
        new("1.1.19", Server, "Certificates and keys belong to root", Owner((host, _) => [host.Paths.Pki("")], withContent: true)),
        new("1.2.2", Server, "There is no file of static tokens", Flags(Not(IsSet), "token-auth-file")),
        new("1.2.4", Server, "The API server authenticates to kubelets", Flags(IsSet, "kubelet-client-certificate", "kubelet-client-key")),
        new("1.2.5", Server, "The API server verifies kubelets", Flags(IsSet, "kubelet-certificate-authority")),
        new("1.2.6", Server, "The API server authorizes requests", Authorizers(modes => !modes.Contains("AlwaysAllow"))),
        new("1.2.7", Server, "The Node authorizer is on", Authorizers(modes => modes.Contains("Node"))),
        new("1.2.8", Server, "RBAC is on", Authorizers(modes => modes.Contains("RBAC"))),
        new("1.2.10", Server, "AlwaysAdmit is off", List(Enabled, plugins => !plugins.Contains("AlwaysAdmit"))),
        new("1.2.12", Server, "ServiceAccount admission is on", List(Disabled, plugins => !plugins.Contains("ServiceAccount"))),
        new("1.2.13", Server, "NamespaceLifecycle is on", List(Disabled, plugins => !plugins.Contains("NamespaceLifecycle"))),
        new("1.2.14", Server, "NodeRestriction is on", List(Enabled, plugins => plugins.Contains("NodeRestriction"))),
        new("1.2.15", Server, "The API server has no profiler", Flags(IsFalse, "profiling")),
        new("1.2.16", Server, "There is an audit log", Flags(IsSet, "audit-log-path", "audit-policy-file")),
        new("1.2.17", Server, "Audit logs may get 30 days old", Flags(AtLeast(30), "audit-log-maxage")),
        new("1.2.18", Server, "Ten audit logs are kept", Flags(AtLeast(10), "audit-log-maxbackup")),
        new("1.2.19", Server, "An audit log holds 100 MiB", Flags(AtLeast(100), "audit-log-maxsize")),
        new("1.2.21", Server, "Deleted tokens are refused", Flags(Not(IsFalse), "service-account-lookup")),
        new("1.2.22", Server, "Tokens are verified with a key of their own", Flags(IsSet, "service-account-key-file")),
        new("1.2.23", Server, "The API server authenticates to etcd", Flags(IsSet, "etcd-certfile", "etcd-keyfile")),
        new("1.2.24", Server, "The API server has a serving certificate", Flags(IsSet, "tls-cert-file", "tls-private-key-file")),
        new("1.2.25", Server, "The API server verifies client certificates", Flags(IsSet, "client-ca-file")),
        new("1.2.26", Server, "The API server verifies etcd", Flags(IsSet, "etcd-cafile")),
        new("1.2.30", Server, "Pods' tokens are not extended to a year", Flags(IsFalse, "service-account-extend-token-expiration")),
        new("1.3.2", Manager, "The controller manager has no profiler", Flags(IsFalse, "profiling")),
        new("1.3.3", Manager, "Each controller has an account of its own", Flags(IsTrue, "use-service-account-credentials")),
        new("1.3.4", Manager, "Tokens are signed with a key of their own", Flags(IsSet, "service-account-private-key-file")),
        new("1.3.5", Manager, "Pods get the API's CA", Flags(IsSet, "root-ca-file")),
        new("1.3.6", Manager, "Kubelets may rotate serving certificates", List("feature-gates", gates => !gates.Any(EndsServingRotation))),
        new("1.3.7", Manager, "The controller manager is on loopback", Flags(IsLoopback, "bind-address")) { Exception = ForStandbys },
        new("1.4.1", Scheduler, "The scheduler has no profiler", Flags(IsFalse, "profiling")),
        new("1.4.2", Scheduler, "The scheduler is on loopback", Flags(IsLoopback, "bind-address")) { Exception = ForStandbys },
        new("2.1", Etcd, "etcd has a serving certificate", Flags(IsSet, "cert-file", "key-file")),
        new("2.2", Etcd, "etcd verifies its clients", Flags(IsTrue, "client-cert-auth")),
        new("2.3", Etcd, "etcd does not sign its own certificate", Flags(Not(IsTrue), "auto-tls")),
        new("2.4", Etcd, "etcd has a peer certificate", Flags(IsSet, "peer-cert-file", "peer-key-file")),
        new("2.5", Etcd, "etcd verifies its peers", Flags(IsTrue, "peer-client-cert-auth")),
        new("2.6", Etcd, "etcd does not sign its own peer certificate", Flags(Not(IsTrue), "peer-auto-tls")),
        new("4.1.1", Kubelet, "The kubelet's unit is private", Mode(Unit)),
        new("4.1.2", Kubelet, "The kubelet's unit belongs to root", Owner(Unit)),
        new("4.1.5", Kubelet, "The kubelet's kubeconfig is private", Mode(Kubeconfig)),
        new("4.1.6", Kubelet, "The kubelet's kubeconfig belongs to root", Owner(Kubeconfig)),
        new("4.1.9", Kubelet, "The kubelet's configuration is private", Mode(Configuration)),
        new("4.1.10", Kubelet, "The kubelet's configuration belongs to root", Owner(Configuration)),
        new(
            "4.2.1",
            Kubelet,
            "The kubelet refuses anonymous requests",
            Setting("anonymous-auth", "authentication.anonymous.enabled", Not(IsTrue))
        ),
        new(
            "4.2.2",
            Kubelet,
            "The kubelet authorizes requests",
            Setting("authorization-mode", "authorization.mode", mode => mode != "AlwaysAllow")
        ),
        new(
            "4.2.3",
            Kubelet,
            "The kubelet verifies client certificates",
            Setting("client-ca-file", "authentication.x509.clientCAFile", IsSet)
        ),
        new("4.2.6", Kubelet, "The kubelet keeps pods from 127.0.0.1", GuardsLocalnet),
        new("4.2.10", Kubelet, "Certificate rotation is not turned off", RotatesCertificates),
        new(
            "4.3.1",
            "kube-proxy",
            "kube-proxy's metrics are on loopback",
            Setting("metrics-bind-address", "metricsBindAddress", at => at is null || IsLoopback(at))
        ),
    ];

    /// <summary>The checks of the components that a host on this machine has.</summary>
    public static IReadOnlyList<CisResult> Check(string name, HostPaths paths) => Check(name, CisHost.Of(paths));

    internal static IReadOnlyList<CisResult> Check(string name, CisHost host) =>
        [.. Checks.Where(check => host.Has(check.Component)).Select(check => check.On(host, name))];

    /// <summary>Listening on all addresses is more than they need.</summary>
    private static string? ForStandbys(RunningComponent component) =>
        component.Flag("bind-address") is null or "0.0.0.0" or "::"
            ? null
            : "Standbys probe the leader at this address, and replace a dead one before its Lease expires. Prometheus scrapes it too. "
                + "Without authorization, it serves only its health.";

    private static (bool, string) GuardsLocalnet(CisHost host, string component) =>
        Setting("make-iptables-util-chains", "makeIPTablesUtilChains", Not(IsFalse))(host, component) is (false, var off)
            ? (false, off)
            : host.Localnet() switch
            {
                var kernel
                    when kernel.Contains(LocalnetRule.Drop, StringComparison.Ordinal)
                        && !kernel.Contains("dormant", StringComparison.Ordinal) => (true, $"nftables has: {LocalnetRule.Drop}"),
                var kernel when kernel.Contains("route_localnet", StringComparison.Ordinal) => (
                    false,
                    "route_localnet is on, and the kubelet's rule is missing"
                ),
                _ => (true, "no interface has route_localnet"),
            };

    /// <summary>It is off by default. A kubelet without an API has no certificate to rotate.</summary>
    private static (bool, string) RotatesCertificates(CisHost host, string component) =>
        Setting("rotate-certificates", "rotateCertificates", host[component].Flag("kubeconfig") is null ? Not(IsFalse) : IsTrue)(
            host,
            component
        );

    private static bool EndsServingRotation(string gate) => gate.Split('=') is ["RotateKubeletServerCertificate", var on] && IsFalse(on);

    private static string[] Manifest(CisHost host, string component) => [host.Paths.Manifest(component)];

    private static string[] EtcdData(CisHost host, string component) => [host[component].EtcdFlag("data-dir") ?? host.Paths.EtcdData];

    private static string[] Kubeconfig(CisHost host, string component) => host[component].Flag("kubeconfig") is { } file ? [file] : [];

    private static string[] Configuration(CisHost host, string component) => host[component].Flag("config") is { } file ? [file] : [];

    private static IEnumerable<string> Administrators(CisHost host, string component) =>
        new[] { "admin.conf", "super-admin.conf" }.Select(host.Paths.Kubeconfig).Where(File.Exists);

    private static string[] Unit(CisHost host, string component)
    {
        var unit = new Daemon(component, []).FileOn(host.Paths);
        return [unit, .. Directory.Exists($"{unit}.d") ? Directory.GetFiles($"{unit}.d", "*.conf") : []];
    }
}
