using System.Collections.Concurrent;
using Ballast.Client.Events;
using k8s.Models;

namespace Ballast.Testing.Events;

/// <summary>Events as a component gave them: in order, and with every repetition.</summary>
public sealed class RecordedEvents : ExpectedEvents, IEventRecorder
{
    private readonly Delays _delays = Delays.OfThisRun();
    private readonly ConcurrentQueue<string> _lines = [];
    private readonly Lock _lock = new(); // guards _delivered
    private Task _delivered = Task.CompletedTask;

    public void Event(V1ObjectReference about, string type, string reason, string message, string? action = null)
    {
        lock (_lock)
            _delivered = _delays.DeliverAsync(_delivered, () => _lines.Enqueue($"{type} {reason} {message}"));
    }

    /// <summary>For the message of a failure.</summary>
    public override string ToString() => string.Join('\n', _lines);

    protected override Task<IReadOnlyList<string>> ReadAsync() => Task.FromResult<IReadOnlyList<string>>([.. _lines]);
}
