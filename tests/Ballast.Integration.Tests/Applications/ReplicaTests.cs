using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Applications;

public sealed class ReplicaTests(ContainerCluster fixture) : ApplicationTest(fixture)
{
    [Fact]
    public async Task The_pod_of_a_ReplicationController_serves_its_own_name()
    {
        await ApplyAsync(
            $$"""
            apiVersion: v1
            kind: ReplicationController
            metadata: {name: web}
            spec:
              template:
                metadata: {labels: {app: web} }
                spec:
                  terminationGracePeriodSeconds: 0
                  containers:
                  - {name: app, image: "{{ContainerCluster.Image}}", command: [sh, -c, 'hostname >/tmp/index.html; httpd -fp 8080 -h /tmp']}
            """
        );
        await SeenAsync("rc/web", "{.status.readyReplicas}", "1");
        var pod = await FieldAsync("pods", "{.items[0].metadata.name}");
        await TestCluster.EventuallyAsync(
            async () => (await KubectlAsync("exec", pod, "--", "wget", "-qO-", "http://127.0.0.1:8080")).Trim() == pod,
            Timeout,
            "it answers"
        );
    }
}
