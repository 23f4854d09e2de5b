using System.CommandLine;
using Ballast.Backups.ChangeLogs;

namespace Ballast.Commands;

/// <summary>A flag that names a moment of the cluster's past.</summary>
internal sealed class TimeOption : Option<string?>
{
    public TimeOption(Command command, string name, string description)
        : base(name)
    {
        Description = $"{description} Like {RecoveryTarget.Forms}.";
        HelpName = "TIME";
        command.Options.Add(this);
    }

    public RecoveryTarget? Of(ParseResult result) =>
        result.GetValue(this) is { } text ? RecoveryTarget.Parse(Name, text, TimeProvider.System) : null;

    /// <summary>For another machine, whose time zone may differ.</summary>
    public string[] Flag(ParseResult result) => Of(result) is { } moment ? [$"{Name}={moment}"] : [];
}
