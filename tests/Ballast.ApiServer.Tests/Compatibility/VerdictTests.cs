using Ballast.ApiServer.Groups.Core;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Tests.Server;

namespace Ballast.ApiServer.Tests.Compatibility;

/// <summary>Status codes, field paths and defaults as kube-apiserver 1.36 has them.</summary>
public sealed class VerdictTests(ApiServer136Fixture fixture)
{
    private const string PodSpec = "spec: {restartPolicy: Never, containers: [{name: c, image: i}]}";
    private const string Claim = "spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}";
    private const string Service = "spec: {ports: [{port: 80}]}";
    private const string Larger = "spec: {template: {spec: {containers: [{name: c, image: i, resources: {requests: {cpu: 2}}}]}}}";

    [Theory]
    [InlineData("services", "{metadata: {name: 1web}, " + Service + "}", "201")]
    [InlineData("services", "{metadata: {name: a.b}, " + Service + "}", "422 metadata.name")]
    [InlineData("ingresses", "spec: {defaultBackend: {service: {name: 1web, port: {number: 80}}}}", "201")]
    [InlineData("ingresses", "spec: {defaultBackend: {service: {name: a.b, port: {number: 80}}}}", "422 spec.defaultBackend.service.name")]
    [InlineData("pods", "spec: {hostUsers: false, hostPID: true, containers: [{name: c, image: i}]}", "422 spec.HostPID")]
    // A field of 1.37.
    [InlineData("pods", "spec: {volumes: [{name: v, emptyDir: {mode: 448}}], containers: [{name: c, image: i}]}", "400")]
    public async Task A_creation(string resource, string document, string verdict) =>
        Assert.Equal(verdict, (await fixture.Server.CreateAsync(resource, document)).Answer.Verdict);

    [Theory]
    [InlineData("persistentvolumeclaims", Claim, "spec: {accessModes: [ReadWriteMany]}", "422 spec", "+ accessModes: [\"ReadWriteMany\"]")]
    [InlineData("services", Service, "spec: {clusterIP: None}", "422 spec.clusterIPs[0]", "[\"None\"]: may not change once set")]
    [InlineData("services", Service, "spec: {clusterIP: 10.96.200.200}", "422 spec.clusterIPs[0]", "may not change once set")]
    [InlineData("services", Service, "spec: {ipFamilies: [IPv6]}", "422 spec.clusterIPs[0]", "expected an IPv6 value")]
    [InlineData("services", Service, "spec: {clusterIPs: [None]}", "422 spec.clusterIPs", "must match clusterIP")]
    [InlineData("persistentvolumeclaims", Claim, "spec: {volumeAttributesClassName: a}", "422 spec", "for bound claims")]
    [InlineData("services", Service, "spec: {clusterIP: null, clusterIPs: null}", "200", "")]
    [InlineData("services", Service, "spec: {type: ExternalName, externalName: example.com}", "200", "")]
    [InlineData("jobs", "spec: {suspend: true, template: {" + PodSpec + "}}", Larger, "200", "")]
    [InlineData("jobs", "spec: {template: {" + PodSpec + "}}", Larger, "422 spec.template", "field is immutable")]
    [InlineData(
        "jobs",
        "spec: {suspend: true, template: {" + PodSpec + "}}",
        "spec: {template: {spec: {hostname: h}}}",
        "422 spec.template.spec",
        ""
    )]
    public async Task A_change(string resource, string document, string patch, string verdict, string message)
    {
        var changed = await fixture.Server.PatchAsync((await fixture.Server.CreateAsync(resource, document)).Path, patch);
        Assert.Equal(verdict, changed.Verdict);
        Assert.Contains(message, changed.Body.Text("message"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_port_keeps_its_node_port_by_its_name()
    {
        var (made, path) = await fixture.Server.CreateAsync("services", "spec: {type: NodePort, ports: [{name: web, port: 80}]}");
        var changed = await fixture.Server.PatchAsync(path, "spec: {ports: [{name: web, port: 81}]}");
        Assert.Equal(("200", made.At("spec.ports.0.nodePort")), (changed.Verdict, changed.At("spec.ports.0.nodePort")));
    }

    [Theory]
    [InlineData("{}", "{a: b}", "a batch.kubernetes.io/controller-uid batch.kubernetes.io/job-name controller-uid job-name")]
    [InlineData("{}", "{}", "batch.kubernetes.io/controller-uid batch.kubernetes.io/job-name controller-uid job-name")]
    [InlineData("{a: b}", "{a: b}", "a")]
    public async Task A_job_without_labels_gets_all_of_its_pods(string own, string ofPods, string keys)
    {
        var (job, _) = await fixture.Server.CreateAsync(
            "jobs",
            $"{{metadata: {{labels: {own}}}, spec: {{template: {{metadata: {{labels: {ofPods}}}, {PodSpec}}}}}}}"
        );
        Assert.Equal(keys, string.Join(' ', job.Body.Object("metadata", "labels")!.Select(label => label.Key)));
    }

    [Theory]
    [InlineData("Always", "app app:latest a/b__c-d.e Host/app host.example:5000/app [::1]:5000/app app:latest@sha256:HEX")]
    [InlineData(
        "IfNotPresent",
        "app:1 app@sha256:HEX HEX ko://example.com/app ${IMAGE} ${HOST}/app:latest App a/B/c a//b -a app:latest@x a/HEXHEXHEXHEX"
    )]
    public void Only_a_reference_to_the_tag_latest_is_always_pulled(string policy, string images) =>
        Assert.All(images.Replace("HEX", new('a', 64), StringComparison.Ordinal).Split(' '), image =>
            Assert.Equal(policy, ContainerDefaults.PullPolicyOf(image))
        );
}
