using Ballast.Integration.Tests.Applications;
using Ballast.Integration.Tests.Hosts.Platforms;

namespace Ballast.Integration.Tests.Hosts.Apply;

/// <summary>
/// A StatefulSet, a Job and a Deployment, each with a claim, and a Deployment without. Each run of a container appends a word of its own to
/// a log twice a second, and serves the log as far as it is synced. So the log shows what is lost, and whether two ran at once.
/// </summary>
/// <param name="entry">The node whose node ports are asked.</param>
internal sealed class CountingApplications(SshDatacenter laptop, DebianMachine entry)
{
    private const string Count = """
        run=$(cat /proc/sys/kernel/random/uuid); httpd -p 8080 -h /tmp;
        until [ -e /data/finish ]; do
        echo $run | dd of=/data/log oflag=append conv=notrunc,fsync status=none || exit 1;
        cp /data/log /tmp/next; mv /tmp/next /tmp/index.html; sleep 0.5;
        done
        """;

    private static readonly string[] WithData = ["database", "import", "shop"];
    private static readonly string[] All = [.. WithData, "web"];

    private readonly Dictionary<string, string> _logs = [];
    private int _webs = 1;

    public async Task DeployAsync()
    {
        var manifest = $$$"""
            apiVersion: apps/v1
            kind: StatefulSet
            metadata: {name: database}
            spec:
              selector: {matchLabels: {app: database}}
              template: {{{Template("database", "volumes: []")}}}
              volumeClaimTemplates: [{metadata: {name: data}, spec: {{{ClaimSpec}}} }]
            ---
            apiVersion: batch/v1
            kind: Job
            metadata: {name: import}
            spec:
              backoffLimit: 1 # for the power cut
              template: {{{Template("import", $"restartPolicy: Never, {Claimed("import")}")}}}
            ---
            {{{Deployment("shop", Claimed("shop"))}}}
            ---
            {{{Deployment("web", "volumes: [{name: data, emptyDir: {}}]")}}}
            """;
        await laptop.KubectlAsync("apply -f -", string.Join("\n---\n", [manifest, Claim("import"), Claim("shop"), .. All.Select(Service)]));
    }

    /// <summary>They have just started, so nothing that their nodes wrote for them has reached a disk by itself.</summary>
    public async Task AddYoungPodsAsync()
    {
        await laptop.KubectlAsync($"scale deployment web --replicas {_webs = 4}");
        await laptop.KubectlAsync("rollout status deployment web --timeout 2m");
    }

    public Task<string> PodsWithDataAsync() =>
        laptop.KubectlAsync(
            "get pods -l 'app!=web' -o 'jsonpath={range .items[*]}{.metadata.uid} {.metadata.deletionTimestamp} "
                + "{.status.containerStatuses[0].containerID}{\"\\n\"}{end}'"
        );

    public Task UntilWebRunsOnAsync(string node) =>
        Clusters.TestCluster.EventuallyAsync(
            async () => (await ReadyAsync()).Any(pod => pod.App == "web" && pod.Node == node),
            TimeSpan.FromSeconds(30),
            $"the pod without a claim is replaced on {node}"
        );

    /// <summary>Empty if all are ready. Fails if a pod that is called ready does not answer.</summary>
    public async Task<string> NotReadyAsync()
    {
        var ready = await ReadyAsync();
        foreach (var pod in ready)
        {
            var answer = await entry.RunAsync($"timeout 10 bash -c 'until : </dev/tcp/{pod.Address}/8080; do sleep 1; done'");
            Assert.True(answer.Code == 0 || !(await ReadyAsync()).Contains(pod), $"{pod} is ready, and does not answer");
        }
        return string.Join(' ', All.Where(app => ready.Count(pod => pod.App == app) != (app == "web" ? _webs : 1)));
    }

    /// <summary>Through its Service, each has all that it ever served, and the words of so many runs, one after the other.</summary>
    public async Task ReadAsync(int runs)
    {
        foreach (var app in WithData)
        {
            var log = await laptop.MustAsync($"curl -fsS -m 5 --retry 5 --retry-all-errors http://{entry.Address}:{PortOf(app)}");
            Assert.StartsWith(_logs.GetValueOrDefault(app, ""), log, StringComparison.Ordinal);
            var words = log.Split('\n');
            Assert.Equal((app, runs), (app, words.Where((word, i) => i == 0 || word != words[i - 1]).Count()));
            _logs[app] = log;
        }
    }

    public async Task FinishJobAsync()
    {
        await laptop.KubectlAsync($"exec {(await ReadyAsync()).Single(pod => pod.App == "import").Name} -- touch /data/finish");
        await laptop.KubectlAsync("wait job/import --for condition=Complete --timeout 1m");
    }

    private static string ClaimSpec => "{accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Mi}}}";

    private static int PortOf(string app) => 30080 + Array.IndexOf(All, app);

    private static string Claimed(string name) => $"volumes: [{{name: data, persistentVolumeClaim: {{claimName: {name}}} }}]";

    private static string Claim(string name) =>
        $"{{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {{name: {name}}}, spec: {ClaimSpec}}}";

    private static string Service(string app) =>
        $$"""
            apiVersion: v1
            kind: Service
            metadata: {name: {{app}} }
            spec: {type: NodePort, selector: {app: {{app}} }, ports: [{port: 8080, nodePort: {{PortOf(app)}} }]}
            """;

    private static string Deployment(string app, string volumes) =>
        $$"""
            apiVersion: apps/v1
            kind: Deployment
            metadata: {name: {{app}} }
            spec: {selector: {matchLabels: {app: {{app}} } }, template: {{Template(app, volumes)}} }
            """;

    private static string Template(string app, string more) =>
        $$"""
            {metadata: {labels: {app: {{app}} } }, spec: {terminationGracePeriodSeconds: 1, {{more}}, containers: [{
            name: app, image: "{{ContainerCluster.Image}}", command: [sh, -c, "{{Count}}"], volumeMounts: [{name: data, mountPath: /data}],
            readinessProbe: {httpGet: {port: 8080}, periodSeconds: 2, timeoutSeconds: 5} }] } }
            """.ReplaceLineEndings(" ");

    private async Task<List<(string Name, string App, string Node, string Address)>> ReadyAsync()
    {
        const string Fields =
            "{.metadata.name} {.metadata.labels.app} {.spec.nodeName} {.status.podIP} {.status.conditions[?(@.type==\"Ready\")].status}";
        var pods = await laptop.KubectlAsync($"get pods -o 'jsonpath={{range .items[*]}}{Fields}{{\"\\n\"}}{{end}}'");
        return [.. from pod in pods.Split('\n') let f = pod.Split(' ') where f is [_, _, _, _, "True"] select (f[0], f[1], f[2], f[3])];
    }
}
