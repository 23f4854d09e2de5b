using System.Collections.Concurrent;
using System.Diagnostics;

namespace Ballast.Testing.Linearizability;

/// <summary>Records client requests and responses, with a separate history for each object.</summary>
public sealed class ObjectHistory
{
    private readonly ConcurrentDictionary<string, ConcurrentQueue<Operation>> _objects = new();
    private readonly long _started = Stopwatch.GetTimestamp();

    public int Count => _objects.Values.Sum(o => o.Count);

    /// <summary>Sends a request and notes it, even if <paramref name="send"/> gives no answer.</summary>
    public async Task<Answer?> RecordAsync(string name, string client, string server, ObjectRequest request, Func<Task<Answer?>> send)
    {
        var start = Stopwatch.GetElapsedTime(_started);
        var answer = await send();
        _objects.GetOrAdd(name, _ => new()).Enqueue(new(client, server, request, answer, start, Stopwatch.GetElapsedTime(_started)));
        return answer;
    }

    /// <summary>The objects whose history no order explains, and why.</summary>
    public IReadOnlyList<string> Violations() =>
        [
            .. from history in _objects.OrderBy(o => o.Key)
            let violation = LinearizabilityChecker.Check(history.Value)
            where violation is not null
            select $"{history.Key}: {violation}",
        ];
}
