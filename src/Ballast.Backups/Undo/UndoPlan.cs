using System.Security.Cryptography;
using System.Text;
using Ballast.ApiMachinery.Objects;
using Ballast.Backups.Undo.Planning;

namespace Ballast.Backups.Undo;

/// <param name="Time">Of the state that comes back.</param>
public sealed record UndoPlan(DateTimeOffset Time, long Revision, IReadOnlyList<UndoStep> Steps)
{
    /// <summary>Constant while the same would be done to the same objects. Deletions under way may end meanwhile.</summary>
    public string Id { get; } = IdOf(Revision, Steps);

    internal ClusterState Live { get; init; } = null!;

    public UndoReport Report(string? before) =>
        new(
            Time,
            Revision,
            before,
            [.. Steps.Select(s => new StepReport(s.Action, s.Namespace, s.Object, s.Note, s.Problem, s.Done, s.Diff))],
            Id
        );

    private static string IdOf(long revision, IReadOnlyList<UndoStep> steps)
    {
        var lines =
            from step in steps
            where step.Action != UndoAction.Skip
            let overwritten = step is { Action: not UndoAction.Create, Live: { } live } ? live.Uid + Content.Of(live).ToJsonString() : ""
            select $"{step.Action} {step.Item.Id} {step.Problem} {overwritten}";
        var text = string.Join('\n', lines.Order(StringComparer.Ordinal).Prepend($"{revision}"));
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, 6);
    }
}

/// <summary>A plan as <c>-o json</c> prints it.</summary>
/// <param name="Before">The <c>--to</c> that takes it back; null if it has not run.</param>
/// <param name="Id">Null from a release before 0.10.0.</param>
public sealed record UndoReport(DateTimeOffset Time, long Revision, string? Before, IReadOnlyList<StepReport> Steps, string? Id);

/// <inheritdoc cref="UndoStep"/>
public sealed record StepReport(
    UndoAction Action,
    string Namespace,
    string Object,
    string? Note,
    string? Problem,
    bool Done,
    IReadOnlyList<FieldChange> Diff
);
