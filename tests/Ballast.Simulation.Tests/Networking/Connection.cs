using Ballast.ComponentBase.Http;
using Ballast.Simulation.Tests.Worlds;

namespace Ballast.Simulation.Tests.Networking;

/// <summary>HTTP/2 over TCP: calls share it, arrive in order, wait for a link that is cut, and fail together.</summary>
internal sealed class Connection
{
    private readonly World _world;
    private readonly Process[] _path;
    private readonly Hop[] _up;
    private readonly Hop[] _down;
    private readonly List<Action> _open = [];
    private double _heardAt;
    private double _acknowledgedAt;
    private bool _isPinging;

    /// <param name="path">The client, a load balancer if there is one, and the server.</param>
    public Connection(params Process[] path)
    {
        (_world, _path) = (path[0].World, path);
        _up = [.. path.Zip(path[1..], (from, to) => new Hop(from, to, this))];
        _down = [.. path.Zip(path[1..], (to, from) => new Hop(from, to, this)).Reverse()];
        foreach (var process in path)
            process.Ended += OnEnded;
    }

    public Process Client => _path[0];

    public Process Server => _path[^1];

    public bool IsClosed { get; private set; }

    /// <summary>Null for a client that would wait for ever.</summary>
    public KeepAlive? KeepAlive { get; init; }

    /// <summary>Called in the load balancer, with whether the bytes go to the server.</summary>
    public Action<bool>? Relayed { get; init; }

    public event Action? Closed;

    /// <summary>The kernel's part of it. <see cref="PingAsync"/> stands for the TLS handshake.</summary>
    /// <returns>Who has accepted; null if the connection is refused.</returns>
    public static Task<Process?> ConnectAsync(Process client, Host host, string service, CancellationToken cancel)
    {
        var answer = new TaskCompletionSource<Process?>();
        client.World.Network.Connect(
            client.Host,
            host,
            service,
            server => client.Do(() => answer.TrySetResult(server)),
            () => !client.HasEnded && !cancel.IsCancellationRequested
        );
        return answer.Task.WaitAsync(cancel);
    }

    public Task PingAsync(CancellationToken cancel) => CallAsync(_ => Task.FromResult(true), cancel);

    /// <param name="serve">Runs in the server. Its token fires once the server hears that the client has given up.</param>
    /// <exception cref="HttpRequestException">The connection has broken. The call may still be carried out.</exception>
    public Task<T> CallAsync<T>(Func<CancellationToken, Task<T>> serve, CancellationToken cancel)
    {
        if (cancel.IsCancellationRequested)
            return Task.FromCanceled<T>(cancel);
        var (answer, serving) = (new TaskCompletionSource<T>(), new CancellationTokenSource());
        End(
            Hold(() => answer.TrySetException(new HttpRequestException("the connection was reset"))),
            cancel.UnsafeRegister(_ => GiveUp(), null)
        );
        ToServer(Serve);
        return answer.Task;

        // Not by awaiting it here: throwing again takes longer than all else that a call does.
        async void End(IDisposable held, CancellationTokenRegistration registration)
        {
            await ((Task)answer.Task).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            held.Dispose();
            registration.Unregister();
        }

        void GiveUp()
        {
            ToServer(serving.Cancel);
            answer.TrySetCanceled(cancel);
        }

        async void Serve()
        {
            var served = serve(serving.Token);
            await ((Task)served).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (_world.Now < _world.Network.LostAnswers.Until && _world.Chance(_world.Network.LostAnswers.Share))
                ToClient(Close);
            else
                ToClient(() => answer.TrySetFromTask(served));
        }
    }

    /// <summary>Something is in flight until the result is disposed of.</summary>
    /// <param name="broken">Called in the client if the connection breaks meanwhile.</param>
    public IDisposable Hold(Action broken)
    {
        if (_open.Count == 0)
            _heardAt = _acknowledgedAt = _world.Now;
        _open.Add(broken);
        if (IsClosed)
            Client.DoAfter(0, broken);
        else if (KeepAlive is not null && !_isPinging)
            PingLater();
        return new Held(_open, broken);
    }

    public void ToServer(Action deliver) => Send(_up, deliver);

    public void ToClient(Action deliver) => Send(_down, () =>
        {
            _heardAt = _world.Now;
            if (!IsClosed)
                deliver();
        });

    /// <summary>By the client, or by its own host's load balancer.</summary>
    public void Close()
    {
        if (IsClosed)
            return;
        IsClosed = true;
        foreach (var process in _path)
            process.Ended -= OnEnded;
        Closed?.Invoke();
        foreach (var broken in _open)
            Client.DoAfter(0, broken);
    }

    private void Send(Hop[] hops, Action deliver) =>
        hops[0]
            .Send(
                hops.Length == 1
                    ? deliver
                    : () =>
                    {
                        Relayed?.Invoke(hops == _up);
                        hops[1].Send(deliver);
                    }
            );

    /// <summary>A kernel closes the sockets of a process that has ended. One without power does not.</summary>
    private void OnEnded()
    {
        if (_path[^2].HasEnded || Client.HasEnded)
            Close();
        else if (Server.Host.IsOn)
            ToClient(Close);
    }

    private void PingLater()
    {
        _isPinging = true;
        Client.DoAfter(KeepAlive!.PingAfter.TotalSeconds, () =>
        {
            _isPinging = false;
            if (IsClosed || _open.Count == 0)
                return;
            if (_world.Network.Connects(Client.Host, _path[1].Host))
                _acknowledgedAt = _world.Now;
            var (unheard, unacknowledged) = (
                TimeSpan.FromSeconds(_world.Now - _heardAt),
                TimeSpan.FromSeconds(_world.Now - _acknowledgedAt)
            );
            if (
                unheard > KeepAlive.PingAfter + KeepAlive.AnswerWithin
                || unacknowledged > KeepAlive.PingAfter + KeepAlive.AcknowledgeWithin
            )
                Close();
            else if (unheard >= KeepAlive.PingAfter)
                ToServer(() => ToClient(() => { }));
            PingLater();
        });
    }

    private sealed class Held(List<Action> open, Action broken) : IDisposable
    {
        public void Dispose() => open.Remove(broken);
    }

    /// <summary>One direction between two processes.</summary>
    private sealed class Hop(Process from, Process to, Connection connection)
    {
        private const double FirstRetransmission = 0.2;

        private readonly Queue<Action> _sent = [];
        private readonly int _boot = from.Host.Boot;
        private long _delivered;

        public void Send(Action deliver)
        {
            _sent.Enqueue(deliver);
            Transmit(_delivered + _sent.Count, FirstRetransmission);
        }

        private void Transmit(long upTo, double again)
        {
            if (_delivered >= upTo || connection.IsClosed || from.Host.Boot != _boot)
                return;
            if (!from.World.Network.Send(from.Host, to.Host, () => Arrive(upTo)))
                from.World.After(again, () => Transmit(upTo, 2 * again));
        }

        private void Arrive(long upTo)
        {
            if (to.HasEnded)
                from.World.Network.Send(to.Host, from.Host, connection.Close);
            to.Do(() =>
            {
                while (_delivered < upTo && !to.HasEnded)
                {
                    _delivered++;
                    _sent.Dequeue()();
                }
            });
        }
    }
}
