using System.Buffers;
using System.Globalization;
using System.IO.Pipelines;
using System.Web;
using Ballast.Client;
using Ballast.Simulation.Tests.Networking;
using Ballast.Simulation.Tests.Worlds;

namespace Ballast.Simulation.Tests.Models;

/// <summary>Stands where the sockets of a real <see cref="ApiClient"/> are, below its retries, timeouts and fence.</summary>
internal sealed class ApiTransport(Channel channel) : HttpMessageHandler
{
    /// <summary>A client as <see cref="ClientFactory"/> makes it for a component.</summary>
    public static ApiClient ClientOf(Process process, Channel channel, string userAgent = "component", WriteFence? fence = null) =>
        ClientFactory.Create(new Uri("http://api"), ClientFactory.Patient(new ApiTransport(channel), fence, process), userAgent);

    /// <summary>Past any load balancer.</summary>
    public static Channel StraightTo(Process client, Host server) =>
        Channel.To(client, server, ApiServerModel.Service, ClientFactory.ConnectTimeout.TotalSeconds, ConnectionSettings.Default.KeepAlive);

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage message, CancellationToken cancellationToken)
    {
        var request = new Request(
            message.Method,
            message.RequestUri!,
            message.Headers.NonValidated["User-Agent"].ToString(),
            message.Headers.NonValidated.TryGetValues(WriteFence.HolderHeader, out var holder) ? holder.ToString() : null,
            message.Content is null ? null : await message.Content.ReadAsStringAsync(cancellationToken),
            message.Content?.Headers.ContentType?.MediaType
        );
        var connection = await channel.OpenAsync(cancellationToken);
        var server = (ApiServerModel)connection.Server.Listener!;
        var response = await connection.CallAsync(token => server.ServeAsync(request, token), cancellationToken);
        response.RequestMessage = message;
        if (response.Content is StreamContent events)
        {
            var seconds = int.Parse(HttpUtility.ParseQueryString(request.Url.Query)["timeoutSeconds"]!, CultureInfo.InvariantCulture);
            response.Content = new Watch(new(), connection, server, await events.ReadAsStreamAsync(CancellationToken.None), seconds);
        }
        return response;
    }

    /// <summary>The body of a watch. Its events take the way from the store through the server to the client.</summary>
    private sealed class Watch : StreamContent
    {
        private readonly CancellationTokenSource _over = new();
        private readonly IDisposable _held;

        public Watch(Pipe body, Connection connection, ApiServerModel server, Stream events, int seconds)
            : base(body.Reader.AsStream())
        {
            _held = connection.Hold(() => End(new IOException("the connection was reset")));
            connection.Server.DoAfter(seconds, () => connection.ToClient(() => End(null)));
            _ = connection.Server.ObserveAsync(ForwardAsync());

            async Task ForwardAsync()
            {
                await using var source = events;
                var buffer = new byte[1024];
                while (await events.ReadAsync(buffer, _over.Token) is var length and > 0)
                {
                    var chunk = buffer[..length];
                    await connection.Server.AfterAsync(0);
                    while (!server.Storage.IsWatching)
                        await connection.Server.DelayAsync(0.25, _over.Token);
                    connection.ToClient(() => Write(chunk));
                }
            }

            void Write(byte[] chunk)
            {
                if (_over.IsCancellationRequested)
                    return;
                body.Writer.Write(chunk);
                _ = body.Writer.FlushAsync().AsTask();
            }

            void End(Exception? failure)
            {
                if (!_over.IsCancellationRequested)
                    body.Writer.Complete(failure);
                _over.Cancel();
            }
        }

        protected override void Dispose(bool disposing)
        {
            _held.Dispose();
            _over.Cancel();
            base.Dispose(disposing);
        }
    }
}
