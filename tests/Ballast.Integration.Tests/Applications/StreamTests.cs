using System.Diagnostics;
using System.Net.WebSockets;
using System.Text.Json.Nodes;
using Ballast.ApiServer.Tests.Clients;
using Ballast.Drills.Targets;
using Ballast.Integration.Tests.Clusters;
using Ballast.Testing;
using k8s;

namespace Ballast.Integration.Tests.Applications;

/// <summary>Real clients reach real containers, through the load balancer, the API server, the kubelet and containerd.</summary>
public sealed class StreamTests(ContainerCluster fixture, ClientPrograms programs) : ApplicationTest(fixture)
{
    private const string Session = """
        echo 'input ends' | $K exec -i web -- sh -c 'cat; echo oops >&2; exit 7' 2>errors; echo "exit $? $(head -1 errors)"
        script -qec "stty rows 31 cols 97; $K exec -it web -- sh -c 'until stty size 2>&- | grep 97; do usleep 50000; done'" /dev/null | grep -ao '31 97'
        head -c 3000000 /dev/urandom >sent; $K cp sent web:/tmp/file; $K cp web:tmp/file back; cmp sent back && echo copied
        mkfifo lines log
        $K port-forward --address 127.0.0.1 web :8080 >lines & exec 3<lines; read -r _ _ address _ <&3
        busybox wget -Y off -qO- http://$address/file | cmp sent && echo forwarded; kill $!; wait
        $K logs -f --tail=1 web >log & follower=$!; exec 3<log; read -r _ <&3
        echo knock | $K attach -i web >/dev/null & head -1 <&3; kill $follower $!
        """;

    private static readonly string[] Transcript = ["input ends", "exit 7 oops", "31 97", "copied", "forwarded", "heard knock"];

    [Fact]
    public async Task Exec_cp_port_forward_attach_logs_debug_and_top_work()
    {
        await RunWebAsync();
        Assert.Equal(Transcript, await ShellAsync("kubectl", Session));

        // kubectl falls back to SPDY without a word, so WebSocket v5 gets a check of its own.
        using var client = NewClient();
        using var socket = await client.WebSocketNamespacedPodExecAsync(
            "web",
            Namespace,
            ["wc", "-c"],
            tty: false,
            webSocketSubProtocol: "v5.channel.k8s.io",
            cancellationToken: Cancel
        );
        var messages = WebSocketStream.Create(socket, WebSocketMessageType.Binary);
        await messages.WriteAsync(new byte[100_001], Cancel);
        await messages.WriteAsync(new byte[] { 255, 0 }, Cancel);
        using var answer = new StreamReader(messages);
        Assert.Matches("\u0001100000\n\u0003.*Success", await answer.ReadToEndAsync(Cancel).WaitAsync(Patience.Of(Timeout), Cancel));
        Assert.Equal(
            5,
            await client.NamespacedPodExecAsync(
                "web",
                Namespace,
                "web",
                ["sh", "-c", "exit 5"],
                false,
                (_, _, _) => Task.CompletedTask,
                Cancel
            )
        );

        // This profile is the default since kubectl 1.36.
        var debug = $"""
            echo ps | $K debug web -qi -c shell --image={ContainerCluster.Image} --target=web --profile=general -- sh -c 'read c; $c'
            $K logs -f web -c shell
            """;
        Assert.Contains(await ShellAsync("kubectl", debug), l => l.Contains("httpd", StringComparison.Ordinal));

        var onHost = await Cluster.TryKubectlAsync("-n", "kube-system", "exec", "etcd-control-plane-1", "--", "id");
        Assert.Contains("uses the process runtime, so there is no container to connect to", onHost.Error, StringComparison.Ordinal);
        await AssertUsageAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Ports_of_the_control_plane_are_forwarded(bool overWebSocket)
    {
        var session = $"""
            export KUBECTL_PORT_FORWARD_WEBSOCKETS={(overWebSocket ? "true" : "false")}
            mkfifo lines
            $K -n kube-system port-forward --address 127.0.0.1 kube-scheduler-control-plane-1 :10259 :9 >lines 2>errors & forwarder=$!
            exec 3<lines; read -r _ _ open _ <&3; read -r _ _ closed _ <&3
            for i in 1 2 3; do curl -sk --noproxy '*' https://$open/healthz; echo; done
            curl -s --noproxy '*' http://$closed; wait $forwarder; grep -om1 'port 9 of the node.*refused' errors
            """;

        Assert.Equal(["ok", "ok", "ok", "port 9 of the node: Connection refused"], await ShellAsync("kubectl", session));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Debians_kubectl_and_the_JavaScript_client_work_too()
    {
        await RunWebAsync();
        Assert.Equal(Transcript, await ShellAsync(await programs.KubectlAsync("debian"), Session));
        var script = $$"""
            cd {{await programs.JavaScriptFolderAsync()}}; node --input-type=module <<'END'
            import { Exec, KubeConfig, PortForward } from '@kubernetes/client-node';
            import { PassThrough, Readable } from 'node:stream';
            import { once } from 'node:events';
            const config = new KubeConfig();
            config.loadFromDefault();
            const status = await new Promise(done =>
              new Exec(config).exec('{{Namespace}}', 'web', 'web', ['wc', '-c'], process.stdout, null, Readable.from(['four']), false, done));
            const [input, output] = [new PassThrough(), new PassThrough()];
            await new PortForward(config).portForward('{{Namespace}}', 'web', [8080], output, null, input);
            input.write('HEAD /file HTTP/1.0\r\n\r\n');
            console.log(status.status, String(await once(output, 'data')).split(' ')[1]);
            process.exit();
            END
            """;
        Assert.Equal(["4", "Success 200"], await ShellAsync("kubectl", script));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Thousands_of_idle_streams_cost_little()
    {
        const int Streams = 2000;
        await CreatePodAsync("web", "worker-1", "exec cat", "stdin: true");
        await ReadyAsync("web");
        using var client = NewClient();
        var sockets = new ClientWebSocket[Streams];
        var attach = $"wss://{client.BaseUri.Authority}/api/v1/namespaces/{Namespace}/pods/web/attach";
        var before = await OwnProcessesAsync();

        await Parallel.ForAsync(
            0,
            Streams,
            new ParallelOptions { MaxDegreeOfParallelism = 4, CancellationToken = Cancel },
            async (i, cancel) =>
            {
                sockets[i] = new();
                sockets[i].Options.AddSubProtocol("v5.channel.k8s.io");
                await sockets[i].ConnectAsync(new($"{attach}?stdout=true&stdin={i == 0}"), client.HttpClient, cancel);
            }
        );
        await Task.Delay(TimeSpan.FromSeconds(5), Cancel);
        var open = await OwnProcessesAsync();
        var seconds = ProcessorSeconds(open);
        await Task.Delay(TimeSpan.FromSeconds(10), Cancel);

        var cores = (ProcessorSeconds(open) - seconds) / 10;
        var kibibytes = GrowthInBytes(before, open) / Streams / 1024;
        TestContext.Current.TestOutputHelper?.WriteLine($"{kibibytes} KiB a stream; the whole cluster uses {cores:0.00} cores");
        await sockets[0].SendAsync("\0still there\n"u8.ToArray(), WebSocketMessageType.Binary, endOfMessage: true, Cancel);
        foreach (var socket in sockets)
        {
            using var output = new StreamReader(WebSocketStream.Create(socket, WebSocketMessageType.Binary));
            Assert.EndsWith(
                "still there",
                await output.ReadLineAsync(Cancel).AsTask().WaitAsync(Patience.Of(Timeout), Cancel),
                StringComparison.Ordinal
            );
        }
        Array.ForEach(sockets, socket => socket.Dispose());
        Assert.InRange(kibibytes, 1, 600);
        Assert.InRange(cores, 0, 0.5);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Only_input_that_nobody_can_read_is_discarded()
    {
        await RunWebAsync();
        const string Script = """
            for websockets in true false; do
              yes | KUBECTL_REMOTE_COMMAND_WEBSOCKETS=$websockets timeout 40 $K exec -i web -- sh -c 'head -1; sleep 2; exit 3'; echo exit $?
            done
            head -c 1000000 /dev/zero | $K exec -i web -- sh -c 'sleep 3; wc -c'
            head -c 1000000 /dev/zero | $K exec -i web -- sh -c 'exec 3<&0; (sleep 3; wc -c <&3) &'
            """;

        Assert.Equal(["y", "exit 3", "y", "exit 3", "1000000", "1000000"], await ShellAsync("kubectl", Script));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_copy_of_a_pod_and_a_node_are_debugged()
    {
        await RunWebAsync();
        const string Debug = $"debug --image={ContainerCluster.Image} --profile=general -qi -c shell";
        const string Script = $"""
            mkfifo keyboard; exec <>keyboard
            echo 'until pidof httpd; do sleep 1; done >/dev/null; echo copy; exit' >keyboard; $K {Debug} web --copy-to=copy -- sh
            echo 'ls /host/etc/passwd; exit' >keyboard; kubectl -n kube-system {Debug} node/worker-1 -- sh
            kubectl -n kube-system delete $(kubectl -n kube-system get pods -o name | grep node-debugger) >&2
            """;
        Assert.Equal(["copy", "/host/etc/passwd"], await ShellAsync("kubectl", Script));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_full_log_is_rotated_and_goes_on()
    {
        await CreatePodAsync("app", "worker-1", "yes $(seq 250) | head -n 12000; while sleep 1; do echo later; done");
        var folder = Cluster.HostFolder("worker-1") + await FieldAsync("pod/app", $"/var/log/pods/{Namespace}_app_{{.metadata.uid}}/app");
        await ReadyAsync("app");
        await TestCluster.EventuallyAsync(
            () =>
                Task.FromResult(
                    Directory.GetFiles(folder, "0.log.2*").Length == 1 && new FileInfo(folder + "/0.log") is { Exists: true, Length: > 0 }
                ),
            Timeout,
            "the runtime writes to a second file"
        );
        await TestCluster.EventuallyAsync(async () => await KubectlAsync("logs", "app", "--tail=1") == "later\n", Timeout, "its last line");
    }

    private async Task<List<ProcessUsage>> OwnProcessesAsync()
    {
        var processes = new List<ProcessUsage>();
        foreach (var host in Directory.GetDirectories(Cluster.HostsFolder))
        {
            var usage = await HostUsage.ReadAsync(new(host), Cancel);
            processes.AddRange(usage.Processes.Where(process => RunsBallast(process.Id)));
        }
        return processes;

        static bool RunsBallast(int id) => Path.GetFileName(new FileInfo($"/proc/{id}/exe").LinkTarget) == "ballast";
    }

    /// <summary>What one process gives back, such as the garbage of its start, does not make up for what another takes.</summary>
    private static long GrowthInBytes(List<ProcessUsage> before, List<ProcessUsage> after)
    {
        long growth = 0;
        foreach (var process in after)
        {
            var earlier = before.Find(known => known.Id == process.Id)?.MemoryBytes ?? 0;
            TestContext.Current.TestOutputHelper?.WriteLine($"{process.Component}: {earlier >> 20} to {process.MemoryBytes >> 20} MiB");
            growth += Math.Max(0, process.MemoryBytes - earlier);
        }
        return growth;
    }

    private static double ProcessorSeconds(List<ProcessUsage> processes) =>
        processes.Sum(usage =>
        {
            using var process = Process.GetProcessById(usage.Id);
            return process.TotalProcessorTime.TotalSeconds;
        });

    private async Task AssertUsageAsync()
    {
        await TestCluster.EventuallyAsync(async () => (await KubectlAsync("top", "pod", "web")).Length > 0, Timeout, "the pod has metrics");
        Assert.Matches(@"worker-1 +[1-9]\d*m +\d+% +[1-9]\d*Mi", await KubectlAsync("top", "node", "worker-1"));
        Assert.Matches(@"etcd-control-plane-1 +\d+m +[1-9]\d*Mi", await Cluster.KubectlAsync("top", "pods", "-n", "kube-system"));

        const string Kubelet = "/api/v1/nodes/worker-1/proxy/";
        var summary = JsonNode.Parse(await KubectlAsync("get", "--raw", Kubelet + "stats/summary"))!;
        var pod = summary["pods"]!.AsArray().Single(p => (string?)p!["podRef"]!["namespace"] == Namespace)!;
        Assert.InRange((long)pod["volume"]![0]!["usedBytes"]!, 3_000_000, (long)pod["ephemeral-storage"]!["usedBytes"]!);
        Assert.Matches(
            $$"""container_memory_working_set_bytes{container="web",namespace="{{Namespace}}",pod="web"} [1-9]\d+ \d{13}\n""",
            await KubectlAsync("get", "--raw", Kubelet + "metrics/resource")
        );

        // As Prometheus scrapes: straight from the kubelet, with a token.
        await KubectlAsync("create", "clusterrole", Namespace, "--verb=get", "--resource=nodes/metrics");
        await KubectlAsync(
            "create",
            "clusterrolebinding",
            Namespace,
            $"--clusterrole={Namespace}",
            $"--serviceaccount={Namespace}:default"
        );
        var scrape = """
            node="kubectl --kubeconfig /dev/null --insecure-skip-tls-verify --token $($K create token default)
              --server https://$($K get pod web -o jsonpath={.status.hostIP}):10250 get --raw"
            $node /metrics/cadvisor; $node /logs/ 2>&1; $node /pods 2>&1
            """;
        var lines = await ShellAsync("kubectl", scrape);
        Assert.Contains(lines, l =>
            l.StartsWith($"container_network_receive_bytes_total{{interface=\"eth0\",namespace=\"{Namespace}\"", StringComparison.Ordinal)
        );
        Assert.Contains("verb=get, resource=nodes, subresource(s)=[log]", lines[^2], StringComparison.Ordinal);
        Assert.Contains("verb=get, resource=nodes, subresource(s)=[pods proxy]", lines[^1], StringComparison.Ordinal);
    }

    private Kubernetes NewClient() => new(KubernetesClientConfiguration.BuildConfigFromConfigFile(Cluster.Kubeconfig));

    private async Task RunWebAsync()
    {
        await ApplyAsync(
            $$"""
            apiVersion: v1
            kind: Pod
            metadata: {name: web}
            spec:
              nodeName: worker-1
              terminationGracePeriodSeconds: 0
              volumes: [{name: tmp, emptyDir: {} }]
              containers:
              - name: web
                image: {{ContainerCluster.Image}}
                stdin: true
                command: [sh, -c, 'httpd -p 127.0.0.1:8080 -h /tmp; echo started; while read line; do echo "heard $line"; done']
                volumeMounts: [{name: tmp, mountPath: /tmp}]
            """
        );
        await ReadyAsync("web");
    }

    private async Task<string[]> ShellAsync(string kubectl, string script)
    {
        var home = Directory.CreateDirectory(Path.Combine(Cluster.DataDirectory, Namespace)).FullName;
        var variables = new Dictionary<string, string>
        {
            ["KUBECONFIG"] = Cluster.Kubeconfig,
            ["HOME"] = home,
            ["K"] = $"{kubectl} -n {Namespace}",
        };
        var result = await Shell.RunAsync("bash", ["-c", "cd\n" + script], variables);
        TestContext.Current.TestOutputHelper?.WriteLine(result.Error);
        return result.Lines;
    }
}
