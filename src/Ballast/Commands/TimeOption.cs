using System.CommandLine;
using Ballast.Backups.ChangeLogs;

namespace Ballast.Commands;

/// <summary>A flag that names a moment of the cluster's past.</summary>
internal sealed class TimeOption
{
    public TimeOption(Command command, string name, string description)
    {
        Option = new(name) { Description = $"{description} Like {RecoveryTarget.Forms}.", HelpName = "TIME" };
        command.Options.Add(Option);
    }

    public Option<string?> Option { get; }

    public RecoveryTarget? Of(ParseResult result) =>
        result.GetValue(Option) is { } text ? RecoveryTarget.Parse(Option.Name, text, TimeProvider.System) : null;

    /// <summary>For another machine, whose time zone may differ.</summary>
    public string[] Flag(ParseResult result) => Of(result) is { } moment ? [$"{Option.Name}={moment}"] : [];
}
