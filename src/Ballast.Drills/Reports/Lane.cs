using Ballast.Drills.Recordings;

namespace Ballast.Drills.Reports;

/// <summary>A stretch of time in which a part was in one state.</summary>
public sealed record Stretch(double From, double To, string State, Tone Tone);

/// <summary>One row of a timeline. Later stretches are drawn over earlier ones.</summary>
public sealed record Lane(string Group, string Name, IReadOnlyList<Stretch> Stretches)
{
    private static readonly string[] Groups =
    [
        StateChange.Endpoint,
        StateChange.Balancers,
        StateChange.Backends,
        StateChange.Members,
        StateChange.Leaders,
        StateChange.Nodes,
    ];

    internal static IReadOnlyList<Lane> Of(Recording seen, double end) =>
        [
            .. seen
                .Attempts.GroupBy(a => a.Client)
                .OrderBy(c => c.Min(a => a.Kind))
                .ThenBy(c => c.Key, StringComparer.Ordinal)
                .Select(c => OfClient(c, end)),
            .. from name in Groups
            from part in seen.States.Where(s => s.Group == name).GroupBy(s => s.Part).OrderBy(p => p.Key, StringComparer.Ordinal)
            where name != StateChange.Nodes || part.Count() > 1
            select OfPart(name, part, end),
        ];

    private static Lane OfClient(IGrouping<string, Attempt> client, double end) =>
        new(
            "Requests",
            client.Key,
            [
                Between(client.Min(a => a.Start), end, "", Tone.Good),
                .. client.Where(a => a.IsSlow).Select(a => Between(a.Start, a.End, $"{a.Duration:0.0} s until served", Tone.Degraded)),
                .. client.Where(a => a.Failure is not null).Select(a => Between(a.Start, a.End, $"failed: {a.Failure}", Tone.Bad)),
            ]
        );

    private static Lane OfPart(string group, IGrouping<string, StateChange> part, double end) =>
        new(
            group,
            part.Key,
            [.. part.Zip(part.Skip(1).Select(s => s.At).Append(end), (s, until) => Between(s.At, until, s.State, s.Tone))]
        );

    private static Stretch Between(double from, double to, string state, Tone tone) =>
        new(Math.Round(from, 2), Math.Round(to, 2), state, tone);
}
