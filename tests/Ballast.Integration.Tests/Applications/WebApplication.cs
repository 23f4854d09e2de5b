using System.Net.Sockets;
using Ballast.Integration.Tests.Clusters;
using Ballast.Laboratory.Clusters;
using Ballast.Laboratory.Network;

namespace Ballast.Integration.Tests.Applications;

/// <summary>
/// Web servers behind the NodePort Service "web", asked from the machine. They run commands for the test too, so it can look from inside a
/// pod while there is no API.
/// </summary>
internal sealed class WebApplication(TestCluster cluster, string ns) : IDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(30) };

    public string ClusterIP { get; private set; } = "";

    /// <summary>The cluster IP, for requests from the machine. Skips the test if they would leave the machine.</summary>
    public string ClusterUrl
    {
        get
        {
            _ = Access;
            return $"http://{ClusterIP}";
        }
    }

    /// <summary>The node port at worker-2.</summary>
    public string Url { get; private set; } = "";

    /// <summary>Creates or updates it, and waits until all replicas have this version.</summary>
    public async Task RollOutAsync(int replicas, string version)
    {
        await cluster.KubectlWithAsync(Manifest(replicas, version), "-n", ns, "apply", "--validate=false", "-f", "-");
        await TestCluster.EventuallyAsync(
            async () =>
                (
                    await FieldAsync(
                        "deployment/web",
                        "{.metadata.generation} {.status.observedGeneration} {.status.replicas} {.status.updatedReplicas} {.status.readyReplicas}"
                    )
                ).Split(' ')
                    is [var wanted, var seen, .. var counts]
                && wanted == seen
                && counts.All(count => count == $"{replicas}"),
            TimeSpan.FromMinutes(4),
            $"version {version} is rolled out"
        );
        ClusterIP = await FieldAsync("service/web", "{.spec.clusterIP}");
        Url = $"http://{await AddressOfAsync("worker-2")}:{await FieldAsync("service/web", "{.spec.ports[0].nodePort}")}";
        await TestCluster.EventuallyAsync(
            async () => await GetAsync(Url) == version && await ByNameAsync() == version,
            TimeSpan.FromMinutes(2),
            "the Service answers"
        );
    }

    public Task<string> AddressOfAsync(string node) => FieldAsync($"node/{node}", "{.status.addresses[0].address}");

    /// <summary>The version, as one of the pods gets it from the name of the Service.</summary>
    public Task<string> ByNameAsync() => InPodAsync("wget -qO- http://web");

    /// <summary>How the machine reaches cluster IPs. Without it, a request to one would leave the machine.</summary>
    private ServiceAccess Access
    {
        get
        {
            var access = new ServiceAccess(new ClusterDirectory(cluster.DataDirectory, cluster.Name).Load());
            Assert.SkipUnless(access.IsOpen, $"this machine uses {access.Range} itself");
            return access;
        }
    }

    /// <summary>The version, as the machine gets it from the name of the Service. Only IPv4 is routed.</summary>
    public async Task<string> FromMachineAsync()
    {
        var script = $"busybox wget -Y off -qO- http://$({Access.CommandPrefix} getent ahostsv4 web.{ns} | head -1 | cut -d' ' -f1) 2>&1";
        return (await Shell.RunAsync("sh", ["-c", script])).Output.Trim();
    }

    /// <summary>What a command prints in one of the pods.</summary>
    public Task<string> InPodAsync(string command) => GetAsync($"{Url}/cgi-bin/run?{Uri.EscapeDataString(command)}");

    /// <summary>The body over a new connection, or what went wrong.</summary>
    public async Task<string> GetAsync(string url)
    {
        try
        {
            return (await _http.GetStringAsync(url)).Trim();
        }
        catch (Exception failure) when (failure is HttpRequestException or SocketException or OperationCanceledException)
        {
            return failure.Message;
        }
    }

    /// <summary>The answers to ten requests a second, for as long as something takes.</summary>
    public async Task<string[]> LoadDuringAsync(Task work, string? url = null)
    {
        var requests = new List<Task<string>>();
        while (!work.IsCompleted)
        {
            requests.Add(GetAsync(url ?? Url));
            await Task.Delay(100);
        }
        await work;
        return await Task.WhenAll(requests);
    }

    public void Dispose() => _http.Dispose();

    private Task<string> FieldAsync(string resource, string path) =>
        cluster.KubectlAsync("-n", ns, "get", resource, "-o", $"jsonpath={path}");

    // As process 1, httpd ignores SIGTERM: it serves until its grace period ends.
    private static string Manifest(int replicas, string version) =>
        $$$"""
            apiVersion: v1
            kind: Service
            metadata: {name: web}
            spec: {type: NodePort, ipFamilyPolicy: PreferDualStack, selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
            ---
            apiVersion: apps/v1
            kind: Deployment
            metadata: {name: web}
            spec:
              replicas: {{{replicas}}}
              selector: {matchLabels: {app: web}}
              template:
                metadata: {labels: {app: web}}
                spec:
                  terminationGracePeriodSeconds: 5
                  tolerations: [{key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 1}]
                  topologySpreadConstraints:
                  - maxSkew: 1
                    topologyKey: kubernetes.io/hostname
                    whenUnsatisfiable: DoNotSchedule
                    nodeTaintsPolicy: Honor
                    labelSelector: {matchLabels: {app: web}}
                  containers:
                  - name: web
                    image: {{{ContainerCluster.Image}}}
                    readinessProbe: {httpGet: {port: 8080}, periodSeconds: 1, timeoutSeconds: 10}
                    command:
                    - sh
                    - -c
                    - |
                      cd /tmp; mkdir cgi-bin; echo {{{version}}} > index.html
                      printf '%s\n' '#!/bin/sh' 'printf "Content-Type: text/plain\r\n\r\n"' 'httpd -d "$QUERY_STRING" | sh 2>&1' > cgi-bin/run
                      chmod +x cgi-bin/run; exec httpd -f -p 8080
            """;
}
