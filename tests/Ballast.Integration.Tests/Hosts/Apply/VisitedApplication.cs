using Ballast.Integration.Tests.Applications;
using Ballast.Integration.Tests.Hosts.Platforms;

namespace Ballast.Integration.Tests.Hosts.Apply;

/// <summary>Two replicas behind a LoadBalancer Service, and a visitor who asks twice a second.</summary>
internal sealed class VisitedApplication(SshDatacenter laptop)
{
    private const string Pool = "10.0.1.200";

    private const string Visitor = """
        cd "$1"
        while sleep 0.5; do curl -fsS -m 5 --noproxy '*' "http://$2" >>answers 2>>errors; done
        """;

    private static readonly string Application = $$$"""
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: web}
        spec:
          replicas: 2
          selector: {matchLabels: {app: web} }
          template:
            metadata: {labels: {app: web} }
            spec:
              terminationGracePeriodSeconds: 5
              containers:
              - name: web
                image: "{{{ContainerCluster.Image}}}"
                command: [sh, -c, "cd /tmp; echo hello >index.html; exec httpd -f -p 8080"]
                readinessProbe: {httpGet: {port: 8080}, periodSeconds: 1, timeoutSeconds: 5}
        ---
        apiVersion: policy/v1
        kind: PodDisruptionBudget
        metadata: {name: web}
        spec: {minAvailable: 1, selector: {matchLabels: {app: web} } }
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: web}
        spec: {type: LoadBalancer, selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
        """;

    /// <returns>The settings of a cluster that runs it.</returns>
    public async Task<string> WriteFilesAsync()
    {
        await ContainerCluster.WriteBusyboxAsync(Path.Combine(laptop.Folder, "web.tar"), ContainerCluster.Image);
        await File.WriteAllTextAsync(Path.Combine(laptop.Folder, "web.yaml"), Application);
        return $"virtualAddress: {Laptop.VirtualAddress}\nloadBalancerServices: {{pool: [{Pool}]}}\nbackups: {{enabled: false}}\n"
            + "images: [web.tar]\nmanifests: [web.yaml]\n";
    }

    public async Task StartVisitsAsync()
    {
        await laptop.KubectlAsync("rollout status deployment/web");
        await laptop.MustAsync($"curl -fs -m 5 --retry 20 --retry-all-errors --retry-delay 1 --noproxy '*' http://{Pool}");
        laptop.Site.Network.Start("sh", "-c", Visitor, "sh", laptop.Folder, Pool);
    }

    /// <param name="handovers">
    /// How often the address moves to another node. Each time, the one connection that is open may be reset.
    /// </param>
    public async Task HasFailedNobodyAsync(int handovers = 0)
    {
        laptop.Site.Print($"the application has answered {await laptop.MustAsync("wc -l <answers")} requests");
        Assert.Matches($@"^(curl: \(56\) .*reset by peer\n?){{0,{handovers}}}$", await laptop.MustAsync("cat errors"));
    }
}
