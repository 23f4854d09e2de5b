using System.Globalization;
using System.Net;
using Ballast.ComponentBase.Http;
using Ballast.ComponentBase.Serving;
using Ballast.ComponentBase.Waiting;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Runtimes.Processes;
using Ballast.Kubelet.Serving.PortForward;
using Microsoft.AspNetCore.Http;

namespace Ballast.Kubelet.Serving;

/// <summary>
/// Serves <c>/exec</c>, <c>/attach</c> and <c>/portForward</c>. For containers, the runtime's streaming server speaks the protocol.
/// </summary>
internal sealed class ContainerStreams(PodStatuses statuses, RuntimeSet runtimes, TimeProvider time)
{
    /// <summary>Less input than this cannot fill the runtime's pipes, so an interactive shell needs no watching.</summary>
    private const int MuchInput = 64 * 1024;

    private static readonly TimeSpan UnblockInterval = TimeSpan.FromSeconds(1);

    private static readonly Lazy<HttpMessageInvoker> Client = new(() => new(new HttpTransport().CreateHandler()));

    private static readonly string[] HandshakeHeaders =
    [
        "X-Stream-Protocol-Version",
        "Sec-WebSocket-Key",
        "Sec-WebSocket-Version",
        "Sec-WebSocket-Protocol",
    ];

    public async Task ExecAsync(HttpContext http, string ns, string pod, string container)
    {
        var (runtime, state) = Find(http, ns, pod);
        var id = RunningId(state, container);
        var session = await runtime.ExecAsync(id, http.Request.Query["command"].OfType<string>(), OptionsOf(http), http.RequestAborted);
        var input = 0L;
        var muchInput = new TaskCompletionSource();
        var relay = RelayAsync(http, session, bytes =>
        {
            if ((input += bytes) > MuchInput)
                muchInput.TrySetResult();
        });
        await Task.WhenAll(relay, UnblockAsync());

        async Task UnblockAsync()
        {
            await Task.WhenAny(relay, muchInput.Task);
            while (!await relay.EndsWithinAsync(UnblockInterval, time))
                await runtime.DiscardUnreadInputAsync(id, http.RequestAborted);
        }
    }

    public async Task AttachAsync(HttpContext http, string ns, string pod, string container)
    {
        var (runtime, state) = Find(http, ns, pod);
        await RelayAsync(http, await runtime.AttachAsync(RunningId(state, container), OptionsOf(http), http.RequestAborted));
    }

    public async Task PortForwardAsync(HttpContext http, string ns, string pod)
    {
        var (runtime, state) = FindPod(http, ns, pod);
        if (state.Sandbox is not { Ready: true } sandbox)
            throw BadRequest($"pod \"{pod}\" is not running");
        if (runtime is ProcessRuntime)
        {
            if (!HostForwarder.Speaks(http.Request))
                throw BadRequest($"pod \"{pod}\" is a process of its node, whose ports are forwarded only over SPDY: use kubectl");
            await HostForwarder.ServeAsync(http, System.Net.IPAddress.Parse(sandbox.PodIP));
            return;
        }
        List<int> ports = [.. http.Request.Query["port"].ToString().Split(',', StringSplitOptions.RemoveEmptyEntries).Select(Port)];
        await RelayAsync(http, await StreamsOf(runtime, pod).PortForwardAsync(sandbox.Id, ports, http.RequestAborted));
    }

    private (IStreamingRuntime, PodState) Find(HttpContext http, string ns, string name)
    {
        var (runtime, state) = FindPod(http, ns, name);
        return (StreamsOf(runtime, name), state);
    }

    private (IRuntime, PodState) FindPod(HttpContext http, string ns, string name)
    {
        if (!HttpUpgrade.IsRequested(http))
            throw BadRequest("Upgrade request required");
        var pod = statuses.Find(ns, name)?.Pod ?? throw new RequestRefusedException(StatusCodes.Status404NotFound, "pod does not exist");
        var runtime = runtimes.For(pod);
        return (runtime, PodState.Read(runtime, pod));
    }

    private static IStreamingRuntime StreamsOf(IRuntime runtime, string pod) =>
        runtime.Streams ?? throw BadRequest($"pod \"{pod}\" uses the {runtime.Name} runtime, so there is no container to connect to");

    private static string RunningId(PodState state, string name) =>
        state.Latest(name) is { State: ContainerState.Running } container
            ? container.Id
            : throw new RuntimeException($"container not found (\"{name}\")");

    private static StreamOptions OptionsOf(HttpContext http)
    {
        // A terminal has only one output.
        var options = new StreamOptions(IsSet("input"), IsSet("output"), IsSet("error") && !IsSet("tty"), IsSet("tty"));
        return options.Stdin || options.Stdout || options.Stderr
            ? options
            : throw BadRequest("you must specify at least 1 of stdin, stdout, stderr");

        bool IsSet(string name) => http.Request.Query[name] == "1";
    }

    private static int Port(string text) =>
        ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port > 0
            ? port
            : throw BadRequest($"unable to parse \"{text}\" as a port");

    private static async Task RelayAsync(HttpContext http, Uri session, Action<int>? received = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(http.Request.Method), session);
        HttpUpgrade.Request(request, http.Request.Headers.Upgrade.ToString());
        foreach (var name in HandshakeHeaders.Where(http.Request.Headers.ContainsKey))
            request.Headers.TryAddWithoutValidation(name, http.Request.Headers[name].AsEnumerable());
        try
        {
            using var answer = await Client.Value.SendAsync(request, http.RequestAborted);
            if (answer.StatusCode != HttpStatusCode.SwitchingProtocols)
                throw new RequestRefusedException((int)answer.StatusCode, await answer.Content.ReadAsStringAsync(http.RequestAborted));
            await HttpUpgrade.RelayAsync(http, answer, http.RequestAborted, received);
        }
        catch (HttpRequestException e)
        {
            throw new RuntimeException($"the container runtime's streaming server does not answer: {e.Message}", e);
        }
    }

    private static RequestRefusedException BadRequest(string message) => new(StatusCodes.Status400BadRequest, message);
}
