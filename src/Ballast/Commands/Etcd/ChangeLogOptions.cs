using System.CommandLine;
using Ballast.Admin;
using Ballast.Admin.Manifests;

namespace Ballast.Commands.Etcd;

/// <summary>The flags of <c>etcd snapshot schedule</c> for the change log.</summary>
internal sealed class ChangeLogOptions
{
    private readonly Option<string?> _enabled = new("--change-log")
    {
        Description = "Record every change, and encrypt the snapshots. Default: as it is; on for a new schedule.",
    };

    private readonly Option<string?> _maxAge = new("--change-log-max-age")
    {
        Description = "How long changes are kept. Default: 168h.",
        HelpName = "DURATION",
    };

    private readonly Option<string?> _maxSize = new("--change-log-max-size")
    {
        Description = "How much of them is kept. Default: 2Gi.",
        HelpName = "SIZE",
    };

    public ChangeLogOptions(Command command)
    {
        command.Options.Add(_enabled.AcceptOnlyFromAmong("on", "off"));
        command.Options.Add(_maxAge);
        command.Options.Add(_maxSize);
    }

    public bool IsGiven(ParseResult result) =>
        (result.GetValue(_enabled) ?? result.GetValue(_maxAge) ?? result.GetValue(_maxSize)) is not null;

    /// <param name="present">Null if no backups are scheduled yet.</param>
    public ChangeLogSettings? Of(ParseResult result, BackupSettings? present)
    {
        var age = result.GetValue(_maxAge);
        var size = result.GetValue(_maxSize);
        if (result.GetValue(_enabled) is { } given ? given == "on" : present is not { ChangeLog: null })
            return (present?.ChangeLog ?? ChangeLogSettings.Default).With(age, size);
        return (age ?? size) is null
            ? null
            : throw new ClusterException($"{(age is null ? _maxSize : _maxAge).Name} needs --change-log on", 2);
    }
}
