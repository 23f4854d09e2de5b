using System.Net;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Ballast.ComponentBase.Serving;
using Microsoft.AspNetCore.Http;

namespace Ballast.ApiServer.Handlers.Connect;

/// <summary><c>pods/log</c>: a container's output, from the pod's kubelet.</summary>
internal sealed class PodLog(IResourceCatalog catalog, KubeletConnection kubelets) : IConnectSubresource
{
    private static readonly string[] Options =
    [
        "follow",
        "previous",
        "sinceSeconds",
        "sinceTime",
        "timestamps",
        "tailLines",
        "limitBytes",
        "stream",
    ];

    public JsonObject? OptionsOf(HttpRequest request, string path) => null;

    public async Task ConnectAsync(HttpContext context, ResourceRequest request, JsonObject options, CancellationToken cancel)
    {
        var pod = await TargetPod.ReadAsync(catalog, request, cancel);
        var container = pod.Container(context.Request.Query["container"].ToString());
        if (pod.Node.Length == 0)
        {
            // No kubelet has the pod yet, so there is no log. That is not an error.
            context.Response.ContentType = "text/plain";
            return;
        }
        var query = QueryString.Create(
            Options
                .Where(context.Request.Query.ContainsKey)
                .Select(o => KeyValuePair.Create(o, (string?)context.Request.Query[o].ToString()))
        );
        var url = await kubelets.LocateAsync(pod.Node, $"containerLogs/{pod.Key}/{container}", query, cancel);
        var skipsVerification = context.Request.Query["insecureSkipTLSVerifyBackend"].ToString() is "true" or "True" or "1";
        var http = skipsVerification ? kubelets.Unverified : kubelets.Http;
        if (!await WebSocketRequest.IsAsync(context))
        {
            await HttpForwarding.ForwardAsync(
                http,
                context,
                url,
                (refused, token) => RefusalAsync(refused, request.Name, token),
                null,
                cancel
            );
            return;
        }
        using var question = new HttpRequestMessage(HttpMethod.Get, url);
        using var answer = await HttpForwarding.SendAsync(http, question, cancel);
        if (await RefusalAsync(answer, request.Name, cancel) is { } refusal)
            throw refusal;
        await SendAsMessagesAsync(context, await answer.Content.ReadAsStreamAsync(cancel), cancel);
    }

    /// <summary>This is how dashboards in a browser follow a log.</summary>
    private static async Task SendAsMessagesAsync(HttpContext context, Stream log, CancellationToken cancel)
    {
        const string Base64 = "base64.binary.k8s.io";
        var protocol = context.WebSockets.WebSocketRequestedProtocols.FirstOrDefault(p => p is "binary.k8s.io" or Base64);
        HttpUpgrade.AllowSlowReader(context);
        using var client = await context.WebSockets.AcceptWebSocketAsync(protocol);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        // Reading answers the client's pings, and notices when it leaves.
        await using var input = WebSocketStream.Create(client, WebSocketMessageType.Binary);
        Task[] both = [SendAsync(), input.CopyToAsync(Stream.Null, 256, ended.Token)];
        await Task.WhenAny(both);
        ended.CancelAfter(TimeSpan.FromSeconds(1));
        try
        {
            await Task.WhenAll(both);
        }
        catch (Exception failure) when (HttpUpgrade.IsDisconnect(failure))
        {
            // The client sees a connection that ends without a close frame.
        }

        async Task SendAsync()
        {
            var buffer = new byte[4096];
            while (await log.ReadAsync(buffer, ended.Token) is > 0 and var count)
            {
                var (message, type) =
                    protocol == Base64
                        ? (Encoding.ASCII.GetBytes(Convert.ToBase64String(buffer, 0, count)), WebSocketMessageType.Text)
                        : (buffer[..count], WebSocketMessageType.Binary);
                await client.SendAsync(message, type, endOfMessage: true, ended.Token);
            }
            await client.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, ended.Token);
        }
    }

    /// <summary>The kubelet says in plain text why there is no log; clients look for a Status.</summary>
    private static async Task<StatusException?> RefusalAsync(HttpResponseMessage answer, string pod, CancellationToken cancel)
    {
        if ((int)answer.StatusCode is >= 200 and <= 206)
            return null;
        var text = await HttpForwarding.ReadErrorAsync(answer, cancel);
        return answer.StatusCode switch
        {
            HttpStatusCode.BadRequest => StatusException.BadRequest(text),
            HttpStatusCode.InternalServerError => StatusException.Internal(text),
            _ => StatusException.FromAnotherServer((int)answer.StatusCode, new GroupResource("", "pods/log"), pod, text),
        };
    }
}
