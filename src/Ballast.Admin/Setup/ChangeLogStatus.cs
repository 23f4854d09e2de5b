namespace Ballast.Admin.Setup;

/// <summary>How far back a cluster can go.</summary>
/// <param name="Windows">Oldest first. There are several after a gap in the log, a restore, or a new key.</param>
/// <param name="Newest">Up to when the target has every change; null if it has none.</param>
/// <param name="Bytes">The log's size in the target.</param>
public sealed record ChangeLogStatus(IReadOnlyList<RecoveryWindow> Windows, DateTimeOffset? Newest, long Bytes)
{
    public string Describe(DateTimeOffset now) =>
        Windows is [.., var last]
            ? $"any second from {last.From:u} to {last.Until:u} can be restored"
                + (Windows.Count > 1 ? $", and with gaps from {Windows[0].From:u}" : "")
                + $"; the change log lags by {Math.Max(0, (now - Newest!.Value).TotalSeconds):0} s"
            : "the change log continues no backup yet";
}

/// <summary>A span in which any second can be restored.</summary>
public sealed record RecoveryWindow(DateTimeOffset From, DateTimeOffset Until);
