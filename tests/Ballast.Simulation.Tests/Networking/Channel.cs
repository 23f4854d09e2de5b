using Ballast.ComponentBase.Http;
using Ballast.Simulation.Tests.Worlds;

namespace Ballast.Simulation.Tests.Networking;

/// <summary>A client's connection, which is opened when a call needs it, as in .NET's pool.</summary>
/// <param name="dial">Returns null if the connection is refused.</param>
internal sealed class Channel(Process client, double connectTimeout, Func<CancellationToken, Task<Connection?>> dial)
{
    private Task<Connection?>? _current;

    /// <summary>Straight to a service.</summary>
    public static Channel To(Process client, Host host, string service, double connectTimeout, KeepAlive? keepAlive) =>
        new(client, connectTimeout, async cancel =>
        {
            if (await Connection.ConnectAsync(client, host, service, cancel) is not { } server)
                return null;
            var connection = new Connection(client, server) { KeepAlive = keepAlive };
            await connection.PingAsync(cancel);
            return connection;
        });

    /// <exception cref="HttpRequestException">With <see cref="HttpRequestError.ConnectionError"/>: nothing was sent.</exception>
    public async ValueTask<Connection> OpenAsync(CancellationToken cancel)
    {
        if (_current is null or { IsCompleted: true, Result: null or { IsClosed: true } })
            _current = DialAsync();
        return await _current.WaitAsync(cancel) ?? throw new HttpRequestException(HttpRequestError.ConnectionError, "no connection");
    }

    /// <summary>Calls what listens at the other end.</summary>
    public Task<T> CallAsync<TListener, T>(Func<TListener, CancellationToken, Task<T>> serve, CancellationToken cancel)
    {
        return _current is { IsCompleted: true, Result: { IsClosed: false } open } ? Call(open) : OpenAndCallAsync();

        async Task<T> OpenAndCallAsync() => await Call(await OpenAsync(cancel));

        Task<T> Call(Connection connection) => connection.CallAsync(token => serve((TListener)connection.Server.Listener!, token), cancel);
    }

    private async Task<Connection?> DialAsync()
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(connectTimeout), client);
        try
        {
            return await dial(limit.Token);
        }
        catch (Exception e) when (e is OperationCanceledException or HttpRequestException)
        {
            return null;
        }
    }
}
