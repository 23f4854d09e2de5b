using Ballast.ComponentBase.Health;
using Ballast.Simulation.Tests.Worlds;

namespace Ballast.Simulation.Tests.Networking;

/// <summary>The acknowledgements of a connection with keepalive probes each second, as Linux counts them.</summary>
internal sealed class TcpModel
{
    private const double UserTimeout = 5;

    private readonly Connection _connection;
    private readonly World _world;
    private double _acknowledgedAt;
    private (double Mean, double Deviation) _roundTrip;
    private (int Sent, int Acknowledged) _segments;
    private int _retransmissions;
    private bool _isProbing;

    public TcpModel(Connection connection)
    {
        (_connection, _world) = (connection, connection.Client.World);
        var handshake = _world.Network.Latency(From, To) + _world.Network.Latency(To, From);
        (_acknowledgedAt, _roundTrip) = (_world.Now, (handshake, handshake / 2));
        KeepAlive();
    }

    public Connection Connection => _connection;

    public TcpInfo? Info =>
        _connection.IsClosed
            ? null
            : new(
                TimeSpan.FromSeconds(Quiet),
                _isProbing || _segments.Sent > _segments.Acknowledged,
                _retransmissions,
                TimeSpan.FromSeconds(RoundTrip)
            );

    private double Quiet => _world.Now - _acknowledgedAt;

    private double RoundTrip => _roundTrip.Mean + 4 * _roundTrip.Deviation;

    private Host From => _connection.Client.Host;

    private Host To => _connection.Server.Host;

    public void Send() => Transmit(++_segments.Sent, attempt: 0);

    private void Transmit(int segment, int attempt)
    {
        if (_segments.Acknowledged >= segment || _connection.IsClosed)
            return;
        var sent = _world.Now;
        // The first repeat is a tail loss probe, which does not count.
        _retransmissions = Math.Max(_retransmissions, attempt - 1);
        Exchange(() =>
        {
            var error = _world.Now - sent - _roundTrip.Mean;
            _roundTrip = (_roundTrip.Mean + error / 8, 0.75 * _roundTrip.Deviation + Math.Abs(error) / 4);
            (_segments.Acknowledged, _retransmissions) = (Math.Max(_segments.Acknowledged, segment), 0);
        });
        _world.After((0.2 + RoundTrip) * (1 << Math.Max(0, attempt - 1)), () => Transmit(segment, attempt + 1));
    }

    private void KeepAlive()
    {
        if (Quiet > UserTimeout && From.KernelRuns)
            _connection.Close();
        if (_connection.IsClosed)
            return;
        if (_isProbing = Quiet >= 0.99)
            Exchange(() => { });
        _world.After(_isProbing ? 1 : 1 - Quiet, KeepAlive);
    }

    private void Exchange(Action acknowledged) => _world.Network.Send(From, To, () => _world.Network.Send(To, From, () =>
            {
                (_acknowledgedAt, _isProbing) = (_world.Now, false);
                acknowledged();
                if (_connection.Server.HasEnded)
                    _connection.Close();
            }));
}
