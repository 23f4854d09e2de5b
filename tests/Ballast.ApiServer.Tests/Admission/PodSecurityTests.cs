using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Yaml;
using Ballast.ApiServer.Admission.Plugins.PodSecurity;
using Ballast.ApiServer.Authentication;
using Ballast.ComponentBase.Commands;

namespace Ballast.ApiServer.Tests.Admission;

public sealed class PodSecurityTests : AdmissionTests
{
    private const string Plugin = "PodSecurity";
    private const string Head = "apiVersion: pod-security.admission.config.k8s.io/v1, kind: PodSecurityConfiguration";
    private const string HostPod =
        """{"metadata":{"name":"p","namespace":"ns"},"spec":{"hostPID":true,"containers":[{"name":"a","image":"i"}]}}""";
    private const string Broken = "PodSecurity \"baseline:latest\": host namespaces (hostPID=true)";

    [Theory]
    [InlineData(36, "containers: [{name: a, ports: [{containerPort: 80}], securityContext: {capabilities: {add: [CHOWN]}}}]", "")]
    [InlineData(36, "hostNetwork: true, hostIPC: true", "host namespaces (hostNetwork=true, hostIPC=true)")]
    [InlineData(
        36,
        "ephemeralContainers: [{name: a, securityContext: {privileged: true}}]",
        """privileged (container "a" must not set securityContext.privileged=true)"""
    )]
    [InlineData(
        36,
        "initContainers: [{name: a, securityContext: {capabilities: {add: [SYS_ADMIN, NET_RAW]}}}]",
        """non-default capabilities (container "a" must not include "NET_RAW", "SYS_ADMIN" in securityContext.capabilities.add)"""
    )]
    [InlineData(36, "volumes: [{name: v, hostPath: {path: /}}]", """hostPath volumes (volume "v")""")]
    [InlineData(
        36,
        "containers: [{name: a, ports: [{hostPort: 80}]}, {name: b, ports: [{hostPort: 443}]}]",
        """hostPort (containers "a", "b" use hostPorts 443, 80)"""
    )]
    [InlineData(
        34,
        "containers: [{name: a, lifecycle: {preStop: {httpGet: {host: h}}}}]",
        """probe or lifecycle host (container "a" uses probe or lifecycle host "h")"""
    )]
    [InlineData(33, "containers: [{name: a, lifecycle: {preStop: {httpGet: {host: h}}}}]", "")]
    [InlineData(
        36,
        "securityContext: {appArmorProfile: {type: Unconfined}}",
        """forbidden AppArmor profile (pod must not set AppArmor profile type to "Unconfined")"""
    )]
    [InlineData(
        36,
        "securityContext: {seLinuxOptions: {type: spc_t}}, containers: [{name: a, securityContext: {seLinuxOptions: {role: r}}}]",
        """seLinuxOptions (pod and container "a" set forbidden securityContext.seLinuxOptions: type "spc_t"; role may not be set)"""
    )]
    [InlineData(
        36,
        "securityContext: {seccompProfile: {type: Unconfined}}",
        """seccompProfile (pod must not set securityContext.seccompProfile.type to "Unconfined")"""
    )]
    [InlineData(31, "securityContext: {sysctls: [{name: net.ipv4.tcp_rmem}]}", "forbidden sysctls (net.ipv4.tcp_rmem)")]
    [InlineData(32, "securityContext: {sysctls: [{name: net.ipv4.tcp_rmem}]}", "")]
    [InlineData(
        34,
        "hostUsers: false, containers: [{name: a, securityContext: {procMount: Unmasked}}]",
        """procMount (container "a" must not set securityContext.procMount to "Unmasked")"""
    )]
    [InlineData(35, "hostUsers: false, containers: [{name: a, securityContext: {procMount: Unmasked}}]", "")]
    [InlineData(
        36,
        "securityContext: {windowsOptions: {hostProcess: true}}",
        "hostProcess (pod must not set securityContext.windowsOptions.hostProcess=true)"
    )]
    public void Baseline_forbids(int minor, string spec, string violations) =>
        Assert.Equal(violations, string.Join(", ", Check(SecurityLevel.Baseline, minor, spec)));

    [Theory]
    [InlineData(
        36,
        "containers: [{name: a}]",
        "allowPrivilegeEscalation != false, unrestricted capabilities, runAsNonRoot != true, seccompProfile"
    )]
    [InlineData(18, "containers: [{name: a}]", "allowPrivilegeEscalation != false, runAsNonRoot != true")]
    [InlineData(36, "os: {name: windows}, containers: [{name: a}]", "runAsNonRoot != true")]
    [InlineData(36, "volumes: [{name: v, hostPath: {path: /}}], securityContext: {runAsUser: 0}", "restricted volume types, runAsUser=0")]
    [InlineData(36, "hostUsers: false, securityContext: {runAsUser: 0}", "")]
    [InlineData(
        36,
        "securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}, containers: [{name: a, securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}}]",
        ""
    )]
    public void Restricted_demands(int minor, string spec, string reasons) =>
        Assert.Equal(reasons, string.Join(", ", Check(SecurityLevel.Restricted, minor, spec).Select(v => v.Reason)));

    [Fact]
    public async Task Enforce_refuses_pods_and_new_images_and_only_warns_of_workloads()
    {
        await Catalog["namespaces"].AddAsync(Namespace("enforce", "baseline"));
        const string Refusal = $"pods \"p\" is forbidden: violates {Broken}";
        var debugged = HostPod.Replace("\"hostPID\"", "\"ephemeralContainers\":[{\"name\":\"d\",\"image\":\"i\"}],\"hostPID\"");

        await RefusedAsync(Refusal, () => CreateAsync(Plugin, "pods", HostPod));
        await RefusedAsync(Refusal, () => UpdateAsync(Plugin, "pods", HostPod, HostPod.Replace("\"i\"", "\"other\"")));
        await RefusedAsync(Refusal, () => UpdateAsync(Plugin, "pods", HostPod, debugged, subresource: "ephemeralcontainers"));
        await UpdateAsync(Plugin, "pods", HostPod, HostPod);
        await CreateAsync(Plugin, "deployments", $$"""{"metadata":{"namespace":"ns"},"spec":{"template":{{HostPod}} } }""", "apps");
        Assert.Equal($"would violate {Broken}", Assert.Single(Warnings));
    }

    [Theory]
    [InlineData("v1.31", true)]
    [InlineData("v1.32", false)] // has allowed this sysctl
    [InlineData("latest", false)]
    public async Task The_version_label_pins_the_standard(string version, bool isRefused)
    {
        const string Label = "pod-security.kubernetes.io/enforce";
        var pinned = $$"""{"metadata":{"name":"ns","labels":{"{{Label}}":"baseline","{{Label}}-version":"{{version}}"} } }""";
        var pod = HostPod.Replace("\"hostPID\":true", """ "securityContext":{"sysctls":[{"name":"net.ipv4.tcp_rmem"}]} """);
        await CreateAsync(Plugin, "namespaces", pinned);
        await Catalog["namespaces"].AddAsync(pinned);

        var refusal = await Record.ExceptionAsync(() => CreateAsync(Plugin, "pods", pod));

        Assert.Equal(
            isRefused ? "pods \"p\" is forbidden: violates PodSecurity \"baseline:v1.31\": forbidden sysctls (net.ipv4.tcp_rmem)" : null,
            refusal?.Message
        );
    }

    [Fact]
    public async Task Audit_only_annotates()
    {
        await Catalog["namespaces"].AddAsync(Namespace("audit", "baseline"));
        await CreateAsync(Plugin, "pods", HostPod);
        Assert.Equal($"would violate {Broken}", Annotations.All["pod-security.kubernetes.io/audit-violations"]);
        Assert.Empty(Warnings);
    }

    [Fact]
    public async Task The_configuration_has_defaults_and_exemptions()
    {
        await Catalog["namespaces"].AddAsync(Namespace("warn", "privileged"));
        Enable(Plugin, "{" + Head + ", defaults: {enforce: baseline}, exemptions: {usernames: ['system:node:n1']}}");

        await RefusedAsync($"pods \"p\" is forbidden: violates {Broken}", () => CreateAsync(Plugin, "pods", HostPod));
        await CreateAsync(Plugin, "pods", HostPod, user: Node);
        Assert.Equal("user", Annotations.All["pod-security.kubernetes.io/exempt"]);
        Assert.EndsWith(
            "defaults.enforce: Invalid value: \"strict\": must be one of privileged, baseline, restricted",
            Assert.Throws<UsageException>(() => Enable(Plugin, "{" + Head + ", defaults: {enforce: strict}}")).Message
        );
    }

    [Theory]
    [InlineData("jane", "AlwaysAllow", "warn", "CHOWN", true)]
    [InlineData("jane", "AlwaysAllow", "warn", "SYS_ADMIN", false)]
    [InlineData("jane", "AlwaysAllow", "enforce", "CHOWN", false)]
    [InlineData("jane", "AlwaysDeny", "warn", "CHOWN", false)]
    [InlineData("system:serviceaccount:ci:deployer", "AlwaysAllow", "warn", "CHOWN", false)]
    public async Task A_person_who_could_lift_the_default_may_add_SYS_PTRACE(string user, string mode, string label, string also, bool may)
    {
        await Catalog["namespaces"].AddAsync(Namespace(label, "baseline"));
        Enable(Plugin, "{" + Head + ", defaults: {enforce: baseline}}", mode);
        var pod = $$"""
            {"metadata": {"name": "p", "namespace": "ns"},
             "spec": {"containers": [{"name": "a", "securityContext": {"capabilities": {"add": ["SYS_PTRACE", "{{also}}"]} } }]} }
            """;

        var refusal = await Record.ExceptionAsync(() => CreateAsync(Plugin, "pods", pod, user: UserInfo.Authenticated(user)));

        if (may)
            Assert.Equal((null, "debugging"), (refusal, Annotations.All["pod-security.kubernetes.io/exempt"]));
        else
            Assert.Contains("non-default capabilities", refusal?.Message);
    }

    [Fact]
    public async Task A_wrong_label_is_refused_and_one_that_is_already_there_fails_closed()
    {
        await RefusedAsync(
            "Namespace \"ns\" is invalid: metadata.labels[pod-security.kubernetes.io/warn-version]: Invalid value: \"1.30\": must be \"latest\" or \"v1.x\"",
            () => CreateAsync(Plugin, "namespaces", Namespace("warn-version", "1.30")),
            422
        );
        await Catalog["namespaces"].AddAsync(Namespace("enforce", "baselin"));
        Assert.Contains(
            "restricted:latest",
            (await Assert.ThrowsAsync<StatusException>(() => CreateAsync(Plugin, "pods", HostPod))).Message
        );
    }

    [Fact]
    public async Task Tightening_a_namespace_names_the_pods_that_break_the_new_level()
    {
        await Catalog["pods"].AddAsync(HostPod);
        await Catalog["pods"].AddAsync(HostPod.Replace("\"p\"", "\"q\""));
        await UpdateAsync(Enable(Plugin), "namespaces", Namespace("enforce", "privileged"), Namespace("enforce", "baseline"));
        Assert.Equal(
            [
                "existing pods in namespace \"ns\" violate the new PodSecurity enforce level \"baseline:latest\"",
                "p (and 1 other pod): host namespaces",
            ],
            Warnings
        );
    }

    private static string Namespace(string label, string value) =>
        $$"""{"metadata":{"name":"ns","labels":{"pod-security.kubernetes.io/{{label}}":"{{value}}"} } }""";

    private static IReadOnlyList<Violation> Check(SecurityLevel level, int minor, string spec) =>
        new CheckedPod((JsonObject)YamlBody.Parse("spec: {" + spec + "}").Value!, new(level, minor)).Violations();
}
