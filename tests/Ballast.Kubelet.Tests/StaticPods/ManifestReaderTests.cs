using Ballast.ApiServer.Groups.Core;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.StaticPods;
using Ballast.Testing.Files;

namespace Ballast.Kubelet.Tests.StaticPods;

public sealed class ManifestReaderTests : IDisposable
{
    private const string Web = """
        apiVersion: v1
        kind: Pod
        metadata: {name: web}
        spec:
          containers:
          - name: web
            image: web:1

        """;

    private readonly TempFolder _logs = new();

    public void Dispose() => _logs.Dispose();

    [Theory]
    [InlineData("  -", "line 8: spec.containers[1]: the item is empty: fill it in, or remove its dash")]
    [InlineData("    env: [{name: PORT, value: 8080}]", "line 8: spec.containers[0].env[0].value: must be a string: put 8080 in quotes")]
    [InlineData(
        "    resources:\n      limits: {memory: 1GB}",
        "line 9: spec.containers[0].resources.limits.memory: \"1GB\" is not a quantity like 500m, 1Gi or 1G"
    )]
    [InlineData(
        "    volumeMounts: [{name: data, mountPath: /data}]",
        "line 8: spec.containers[0].volumeMounts[0].name: Not found: \"data\""
    )]
    [InlineData("  - {name: web, image: a}", "line 8: spec.containers[1].name: Duplicate value: \"web\"")]
    [InlineData(
        "  resourceClaims: [{name: a, resourceClaimName: b}]",
        "line 8: spec.resourceClaims: Forbidden: static pods may not use ResourceClaims"
    )]
    public void A_problem_is_named_by_line_and_field(string more, string expected) =>
        Assert.Equal($"web.yaml, {expected}", Assert.Throws<FormatException>(() => Read(Web + more)).Message);

    [Fact]
    public void A_container_keeps_its_restart_rules()
    {
        const string Rules =
            "    restartPolicy: Never\n    restartPolicyRules: [{action: Restart, exitCodes: {operator: In, values: [4]}}]";
        Assert.Single(Read(Web + Rules).Pod.Spec.Containers[0].RestartPolicyRules);
    }

    [Fact]
    public void YAML_that_begins_like_JSON_is_read() =>
        Assert.Empty(Read("""{"apiVersion": "v1", kind: Pod, metadata: {name: a}, spec: {containers: [{name: a, image: a}]}}""").Warnings);

    [Fact]
    public void An_unknown_field_is_warned_of() =>
        Assert.Equal(
            ["web.yaml, line 8: spec.containers[0].comand: has no effect: unknown field, did you mean command?"],
            Read(Web + "    comand: [a]").Warnings
        );

    [Fact]
    public void An_invalid_pod_that_an_older_kubelet_started_keeps_running()
    {
        const string Invalid = Web + "    ports: [{containerPort: 70000}]";
        _ = Assert.Throws<FormatException>(() => Read(Invalid));
        var uid = new ManifestReader("node", _ => [], _logs.Path).Read(Invalid, "", default).Pod.Metadata.Uid;
        Directory.CreateDirectory(_logs[$"default_web-node_{uid}"]);
        Assert.Contains(
            "line 8: spec.containers[0].ports[0].containerPort",
            Assert.Single(Read(Invalid).Warnings),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void No_text_ends_in_another_exception() =>
        SpoiledFiles.Check<FormatException>(
            Web
                + """
                    command: [a, b]
                    env:
                    - name: A
                      valueFrom: {fieldRef: {fieldPath: metadata.name}}
                    ports: [{containerPort: 80}]
                    resources:
                      limits: {memory: 1Gi, cpu: 1}
                    livenessProbe:
                      httpGet: {port: 80}
                    volumeMounts: [{name: a, mountPath: /a}]
                  hostNetwork: true
                  tolerations:
                  - operator: Exists
                  volumes:
                  - name: a
                    hostPath: {path: /a}
                """,
            text => Read(text)
        );

    private (StaticPod Pod, IReadOnlyList<string> Warnings) Read(string text) =>
        new ManifestReader("node", StaticPodValidation.Errors, _logs.Path).Read(text, "web.yaml", default);
}
