using System.Net;
using Ballast.Admin;
using Ballast.Admin.Setup;
using Ballast.Admin.Status;
using Ballast.Client;
using Ballast.ComponentBase.Http;
using k8s.Models;

namespace Ballast.Drills.Workloads;

/// <summary>A web server on two workers, behind a NodePort Service. Its pods also relay TCP to the Service <c>kubernetes</c>.</summary>
/// <param name="api">An administrator's client.</param>
/// <param name="ns">The drill's namespace.</param>
/// <param name="image">Has busybox; null where pods are hollow.</param>
/// <param name="workers">At least one.</param>
internal sealed class Application(ApiClient api, string ns, string? image, IReadOnlyList<HostStatus> workers) : IDisposable
{
    public const string Name = "web";
    private const string NoImage = "localhost/none";
    private const int Port = 8080;
    private const int RelayPort = 8443;
    private readonly Dictionary<string, string> _labels = new() { ["app"] = Name };

    // An outage that is shorter than the timeout only shows as a slow request.
    private readonly HttpClient _http = new HttpTransport().CreateClient(TimeSpan.FromSeconds(4));
    private volatile HostStatus _entry = workers[0];
    private int _nodePort;
    private int _relayNodePort;

    public bool Answers => image is not null;

    /// <summary>Where a connection goes on to the API as a pod's. Null if no container runs, or a worker has another proxy.</summary>
    public IPEndPoint? Relay =>
        Answers && workers.All(worker => worker.Runs(HostProxy.Component)) ? new(IPAddress.Parse(_entry.Address), _relayNodePort) : null;

    private int Replicas => Math.Min(2, workers.Count);

    public V1PodSpec Pod => PodOf(image ?? NoImage);

    /// <summary>Passes the restricted Pod Security level, and has only the default tolerations.</summary>
    /// <param name="beside">A command that runs in the background.</param>
    public static V1PodSpec PodOf(string image, string beside = "true") =>
        new()
        {
            AutomountServiceAccountToken = false,
            // As process 1, httpd ignores SIGTERM. So it keeps serving while its endpoint is being removed.
            TerminationGracePeriodSeconds = 5,
            SecurityContext = new()
            {
                RunAsNonRoot = true,
                RunAsUser = 65534,
                SeccompProfile = new() { Type = "RuntimeDefault" },
            },
            Containers =
            [
                new()
                {
                    Name = Name,
                    Image = image,
                    Command = ["sh", "-c", $"{beside} & echo ok >/tmp/index.html; exec httpd -f -p {Port} -h /tmp"],
                    ReadinessProbe = new()
                    {
                        HttpGet = new() { Port = Port },
                        PeriodSeconds = 1,
                        TimeoutSeconds = 5,
                    },
                    SecurityContext = new()
                    {
                        AllowPrivilegeEscalation = false,
                        Capabilities = new() { Drop = ["ALL"] },
                    },
                },
            ],
        };

    public async Task DeployAsync(CancellationToken cancel)
    {
        var metadata = new V1ObjectMeta { NamespaceProperty = ns, Name = Name };
        var selector = new V1LabelSelector { MatchLabels = _labels };
        var spread = new V1TopologySpreadConstraint
        {
            MaxSkew = 1,
            TopologyKey = "kubernetes.io/hostname",
            WhenUnsatisfiable = "DoNotSchedule",
            NodeTaintsPolicy = "Honor",
            LabelSelector = selector,
        };
        var relay = $"nc -ll -p {RelayPort} -e nc $KUBERNETES_SERVICE_HOST $KUBERNETES_SERVICE_PORT";
        var template = new V1PodTemplateSpec
        {
            Metadata = new() { Labels = _labels },
            Spec = PodOf(image ?? NoImage, beside: $"{ApplicationIngress.Script}; {relay}") with { TopologySpreadConstraints = [spread] },
        };
        var deployment = new V1DeploymentSpec
        {
            Replicas = Replicas,
            Selector = selector,
            Template = template,
        };
        var service = new V1ServiceSpec
        {
            Type = "NodePort",
            Selector = _labels,
            Ports = [new() { Name = "http", Port = Port }, new() { Name = "relay", Port = RelayPort }],
        };
        await api.Resources<V1Deployment>().CreateAsync(new() { Metadata = metadata, Spec = deployment }, cancel);
        var made = await api.Resources<V1Service>().CreateAsync(new() { Metadata = metadata, Spec = service }, cancel);
        _nodePort = made.Spec.Ports[0].NodePort!.Value;
        _relayNodePort = made.Spec.Ports[1].NodePort!.Value;
    }

    /// <summary>Sends requests to a worker other than these, as a load balancer in front of the node ports would.</summary>
    public void Avoid(IEnumerable<string> hosts) => _entry = workers.FirstOrDefault(w => !hosts.Contains(w.Name)) ?? _entry;

    public Task AskAsync(CancellationToken cancel) => AskAsync(_entry, cancel);

    /// <summary>Whether so many new connections are answered that none of the endpoints can be dead.</summary>
    /// <param name="address">Null for the node port.</param>
    public async Task<bool> AnswersSteadilyAsync(IPEndPoint? address, CancellationToken cancel)
    {
        var url = new Uri($"http://{address ?? new(IPAddress.Parse(_entry.Address), _nodePort)}/");
        // httpd closes each connection.
        for (var request = 0; request < 20; request++)
        {
            Task answer = _http.GetStringAsync(url, cancel);
            await answer.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!answer.IsCompletedSuccessfully)
                return false;
        }
        return true;
    }

    public async Task<IReadOnlyList<V1Pod>> ReadyPodsAsync(CancellationToken cancel) =>
        [.. (await PodsAsync(cancel)).Where(p => p.IsReady && p.Metadata.DeletionTimestamp is null)];

    public async Task<bool> RunsWithoutAsync(IReadOnlyList<string> hosts, CancellationToken cancel) =>
        (await ReadyPodsAsync(cancel)).Count(pod => !hosts.Contains(pod.Spec.NodeName)) == Replicas;

    /// <summary>Moves the replicas apart again if a fault has driven them onto one node.</summary>
    /// <returns>Why the application is not ready for the next fault; null if it is.</returns>
    public async Task<string?> SpreadAsync(CancellationToken cancel)
    {
        var ready = await ReadyPodsAsync(cancel);
        if (ready.Count != Replicas)
            return $"the application in {ns} has {ready.Count} of {Replicas} replicas ready{WhyWaiting(await PodsAsync(cancel))}";
        if (ready is [var one, var other] && one.Spec.NodeName == other.Spec.NodeName)
        {
            await api.Resources<V1Pod>().TryDeleteAsync(other, cancel);
            return "the application's replicas share a node";
        }

        if (Answers)
            await Task.WhenAll(workers.Take(Replicas).Select(worker => AskAsync(worker, cancel)));
        return null;
    }

    public void Dispose() => _http.Dispose();

    private static string WhyWaiting(IEnumerable<V1Pod> pods) =>
        pods.SelectMany(pod => pod.Status?.ContainerStatuses ?? [])
            .Where(container => container.State?.Waiting is not null)
            .Select(container => $" ({container.Image}: {container.State.Waiting.Reason})")
            .FirstOrDefault("");

    private async Task<IEnumerable<V1Pod>> PodsAsync(CancellationToken cancel) =>
        (await api.Resources<V1Pod>().ListAsync(new(ns, $"app={Name}"), cancel)).Items;

    private Task AskAsync(HostStatus node, CancellationToken cancel) =>
        _http.GetStringAsync(new Uri($"http://{new IPEndPoint(IPAddress.Parse(node.Address), _nodePort)}/"), cancel);
}
