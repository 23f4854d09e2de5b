using System.Net;
using System.Net.Security;
using System.Text.Json.Nodes;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Configuration;
using Ballast.Kubelet.Configuration;

namespace Ballast.Kubelet.Tests.Configuration;

public sealed class KubeletConfigurationTests
{
    private const string Header = "apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\n";

    [Fact]
    public void Fields_have_upstreams_names()
    {
        var options = Read(
            """
            address: 127.0.0.2
            port: 10251
            staticPodPath: /etc/kubernetes/manifests
            podCIDR: 10.244.1.0/24
            authentication:
              anonymous: {enabled: false}
              x509: {clientCAFile: /ca.crt}
            registerWithTaints: [{key: a, value: b, effect: NoSchedule}]
            """
        );
        Assert.Equal(("127.0.0.2", 10251, "/etc/kubernetes/manifests"), ($"{options.Address}", options.Port, options.ManifestPath));
        Assert.Equal(("10.244.1.0/24", "/ca.crt"), ($"{options.PodCidr}", options.ClientCAFile));
        Assert.Equal(
            new()
            {
                Key = "a",
                Value = "b",
                Effect = "NoSchedule",
            },
            Assert.Single(options.Node.Taints)
        );
    }

    [Theory]
    [InlineData("cpu", ".5", 500)]
    [InlineData("memory", ".5Gi", 1 << 29)]
    [InlineData("memory", "1e9", 1_000_000_000)]
    [InlineData("memory", "1.5E9", 1_500_000_000)]
    public void A_quantity_may_begin_with_its_point_or_have_an_exponent(string resource, string text, long amount) =>
        Assert.Equal(amount, Read($"systemReserved: {{{resource}: {text}}}").Resources.Reserved[resource]);

    [Fact]
    public void Every_field_is_accepted_in_silence_at_upstreams_default()
    {
        Assert.Equal(125, UpstreamDefaults.Fields.Split('\n').Length);
        Assert.Empty(Read(UpstreamDefaults.Fields).Warnings);
    }

    [Fact]
    public void The_zeros_that_kubeadm_writes_stand_for_the_defaults()
    {
        var options = Read(
            """
            authentication: {webhook: {cacheTTL: 0s, enabled: true}}
            containerRuntimeEndpoint: ""
            crashLoopBackOff: {}
            evictionPressureTransitionPeriod: 0s
            fileCheckFrequency: 0s
            imageMinimumGCAge: 0s
            logging: {flushFrequency: 0, options: {json: {infoBufferSize: "0"}, text: {infoBufferSize: "0"}}, verbosity: 0}
            memorySwap: {}
            nodeStatusReportFrequency: 0s
            nodeStatusUpdateFrequency: 0s
            syncFrequency: 0s
            """
        );
        Assert.Empty(options.Warnings);
        Assert.Equal("unix:///run/containerd/containerd.sock", options.RuntimeEndpoint);
        TimeSpan[] periods =
        [
            options.FileCheckFrequency,
            options.Node.StatusUpdateFrequency,
            options.Node.StatusReportFrequency,
            options.Resources.PressureTransitionPeriod,
            options.Resources.ImageMinimumAge,
        ];
        Assert.Equal([20, 10, 300, 300, 120], periods.Select(period => period.TotalSeconds));
    }

    [Fact]
    public void What_clusters_commonly_set_has_its_effect()
    {
        var options = Read(
            """
            containerLogMaxSize: 50Mi
            containerLogMaxFiles: 3
            cpuCFSQuota: false
            seccompDefault: true
            crashLoopBackOff: {maxContainerRestartPeriod: 10s}
            kubeReserved: {cpu: 100m, pid: 1000}
            reservedSystemCPUs: 0-1,4
            evictionHard: {memory.available: 1Gi}
            mergeDefaultEvictionSettings: true
            podsPerCore: 1
            providerID: cloud://1
            resolvConf: ""
            tlsCipherSuites: [TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305]
            """,
            "--cloud-provider=external",
            "--node-ip=127.0.0.7"
        );
        Assert.Equal(
            new()
            {
                LogMaxSize = 50 << 20,
                LogMaxFiles = 3,
                CpuQuota = false,
                SeccompDefault = true,
                MaxRestartPeriod = TimeSpan.FromSeconds(10),
            },
            options.Containers
        );
        Assert.Equal((3000, 1000), (options.Resources.Reserved["cpu"], options.Resources.Reserved["pid"]));
        Assert.Equal((5, 1 << 30), (options.Resources.EvictionHard.Count, options.Resources.EvictionHard[0].Amount));
        Assert.Equal(
            (Math.Min(110, Environment.ProcessorCount), "cloud://1", true, true),
            (options.Node.MaxPods, options.Node.ProviderID, options.Node.HasExternalCloud, options.Node.IsIPGiven)
        );
        Assert.Equal(("", -999, IPEndPoint.Parse("127.0.0.7:10248")), (options.ResolverFile, options.OomScoreAdj, options.Server.Healthz));
        Assert.Equal([TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256], options.Server.Tls.CipherSuites);
    }

    [Fact]
    public void A_harmless_setting_gets_a_warning_and_a_flag_overrides_its_field()
    {
        var options = Read(
            "kubeAPIQPS: 100\nmaxPods: 5\nreadOnlyPort: 10255",
            "--max-pods=7",
            "--read-only-port=0",
            "--fail-swap-on=false",
            "--pod-infra-container-image=pause",
            "--sync-frequency=60s"
        );
        Assert.Equal(7, options.Node.MaxPods);
        Assert.Equal(
            [
                "--pod-infra-container-image: has no effect: the runtime chooses the sandbox's image",
                "config.yaml, line 3: kubeAPIQPS: has no effect: requests are not throttled",
            ],
            options.Warnings
        );
    }

    [Fact]
    public void What_earlier_releases_accepted_gets_a_warning()
    {
        var options = Read("maxPods: 0", "--register-with-taints=a=b:noschedule", "--file-check-frequency=0s");
        Assert.Equal(
            (110, "noschedule", 20),
            (options.Node.MaxPods, Assert.Single(options.Node.Taints).Effect, options.FileCheckFrequency.Seconds)
        );
        Assert.Equal(
            [
                "--file-check-frequency: is not positive, so the default applies",
                "--register-with-taints: a new Node with \"a=b:noschedule\" will be refused: the effect must be NoSchedule, "
                    + "PreferNoSchedule or NoExecute",
                "config.yaml, line 3: maxPods: 0 stands for the default, 110",
            ],
            options.Warnings
        );
    }

    [Fact]
    public void All_mistakes_come_at_once()
    {
        var message = Refusal(
            "memoryManagerPolicy: Static\nmaxPod: 3\nkubeReserved: {memory: 1GB}",
            "--anonymous-auth",
            "--cloud-provider=aws"
        );
        string[] each =
        [
            "--anonymous-auth: true is not supported",
            "--cloud-provider: must be external",
            "line 3: memoryManagerPolicy",
            "line 4: maxPod: unknown field, did you mean maxPods?",
            "line 5: kubeReserved: \"1GB\" is not a quantity",
        ];
        Assert.All(each, words => Assert.Contains(words, message, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("authentication: {webhook: {enabled: false}}", "webhook.enabled: is not supported")]
    [InlineData("authorization: {mode: AlwaysAllow}", "use Webhook")]
    [InlineData("cpuManagerPolicy: Static", "must be none or static")]
    [InlineData("cpuManagerPolicy: static", "needs CPU for the system")]
    [InlineData("cpuManagerPolicy: static\nreservedSystemCPUs: '60000'", "cannot reserve the CPUs 60000")]
    [InlineData(
        "cpuManagerPolicyOptions: {align-by-socket: 'true'}\ncpuManagerPolicy: static\nkubeReserved: {cpu: 1}",
        "align-by-socket is not supported"
    )]
    [InlineData("readOnlyPort: 10255", "readOnlyPort: is not supported")]
    [InlineData("authentication: {anonymous: {enabled: true}}", "authentication.anonymous.enabled: is not supported")]
    [InlineData("evictionHard: {memory.free: 1Gi}", "the signals are memory.available")]
    [InlineData("evictionHard: {memory.available: much}", "\"much\" is not a quantity")]
    [InlineData("evictionHard: {memory.available: 120%}", "not a percentage")]
    [InlineData("systemReserved: {gpu: 1}", "\"gpu\" cannot be reserved")]
    [InlineData("evictionSoft: {memory.available: 1Gi}", "--eviction-soft-grace-period=memory.available=")]
    [InlineData("imageGCLowThresholdPercent: 90", "must be below")]
    [InlineData("shutdownGracePeriodByPodPriority: [{priority: 1}]\nshutdownGracePeriod: 1m", "cannot be combined")]
    [InlineData("shutdownGracePeriodByPodPriority: [{shutdownGracePeriodSeconds: -1}]", "no negative")]
    [InlineData("shutdownGracePeriodCriticalPods: 1m", "from 0s to shutdownGracePeriod")]
    [InlineData("registerWithTaints: [{effect: NoSchedule}]", "is not key=value:effect")]
    [InlineData("tlsCipherSuites: [AES]", "not a cipher suite")]
    [InlineData("reservedSystemCPUs: 3-1", "not a core")]
    [InlineData("healthzPort: 70000", "must be a port")]
    [InlineData("containerLogMaxFiles: 1", "must be 2 or more")]
    public void What_is_wrong_or_not_honoured_is_refused_in_its_line(string text, string words)
    {
        Assert.StartsWith("config.yaml, line 3: ", Refusal(text), StringComparison.Ordinal);
        Assert.Contains(words, Refusal(text), StringComparison.Ordinal);
    }

    [Fact]
    public void No_value_of_any_field_ends_in_a_stack_trace()
    {
        string[] values = ["-1", "0", "2147483647", "''", "x", "-5s", "9999999h", "[x]", "[]", "{a: b}", "[{a: b}]", "\"\\0\""];
        foreach (var field in UpstreamDefaults.Fields.Split('\n').Select(line => line.Split(':')[0]))
            Assert.All(values, value => Assert.True(Record.Exception(() => Read($"{field}: {value}")) is null or UsageException, field));
    }

    [Fact]
    public void Another_kind_of_file_is_refused()
    {
        var flags = new KubeletFlags(new ComponentBase.Flags.FlagSet(new("kubelet")));
        var refusal = Assert.Throws<UsageException>(() => flags.Read(ConfigurationFile.Parse("apiVersion: v1\nkind: Pod", "pod.yaml")));
        Assert.Contains("wanted is kubelet.config.k8s.io/v1beta1", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_empty_flag_overrides_the_file()
    {
        var options = Read("resolvConf: /a\ncgroupRoot: /b", "--resolv-conf=", "--cgroup-root=", "--cloud-provider=", "--eviction-hard=");
        Assert.Equal(("", "/"), (options.ResolverFile, options.CgroupRoot));
    }

    [Theory]
    [InlineData("--root-dir")]
    [InlineData("--log-dir")]
    [InlineData("--host-root")]
    public void An_empty_folder_is_not_taken_for_the_working_directory(string flag) =>
        Assert.Equal($"{flag}: must name a folder", Refusal("", flag + "="));

    [Fact]
    public void Reservations_add_up_and_thresholds_replace_the_defaults()
    {
        var options = Read(
            "systemReserved: {cpu: 1}\nkubeReserved: {cpu: 250m}\nevictionHard: {nodefs.available: 5%}\nimageGCHighThresholdPercent: 90"
        ).Resources;
        Assert.Equal((1250, 50, 90), (options.Reserved["cpu"], Assert.Single(options.EvictionHard).Of(1000), options.ImageGCHighPercent));
    }

    [Fact]
    public void What_is_in_effect_is_a_configuration_that_says_the_same()
    {
        var options = Read(
            "maxPods: 5\nkubeReserved: {cpu: 250m}\nregisterWithTaints: [{key: a, effect: NoSchedule}]\nfileCheckFrequency: 90s",
            "--max-pods=7"
        );

        var fields = options.InEffect();

        string[] values =
        [
            $"{fields["maxPods"]} {fields["kubeReserved"]!["cpu"]} {fields["fileCheckFrequency"]} {fields["registerWithTaints"]![0]!["key"]}",
            $"{fields["evictionHard"]!["memory.available"]} {fields["evictionHard"]!["nodefs.available"]}",
            $"{fields["authentication"]!["anonymous"]!.ToJsonString()} {fields["readOnlyPort"]} {fields["authorization"]!["mode"]}",
        ];
        Assert.Equal(["7 250m 1m30s a", "100Mi 10%", """{"enabled":false} 0 Webhook"""], values);
        var again = Read(
            string.Concat(fields.Where(f => f.Key is not ("kind" or "apiVersion")).Select(f => $"{f.Key}: {f.Value!.ToJsonString()}\n"))
        );
        Assert.True(JsonNode.DeepEquals(fields, again.InEffect()), $"{fields}\n{again.InEffect()}");
        Assert.Empty(again.Warnings);
    }

    private static string Refusal(string text, params string[] arguments) =>
        Assert.Throws<UsageException>(() => Read(text, arguments)).Message;

    private static KubeletOptions Read(string text, params string[] arguments)
    {
        KubeletFlags? flags = null;
        var command = ComponentCommand.Create("kubelet", "", set =>
        {
            flags = new(set);
            return (_, _) => Task.FromResult(0);
        });
        Assert.Equal(0, CommandLine.Parse(command, arguments.Length > 0 ? arguments : ["--node-ip=192.0.2.1"]).Invoke());
        return flags!.Read(ConfigurationFile.Parse(Header + text, "config.yaml"));
    }
}
