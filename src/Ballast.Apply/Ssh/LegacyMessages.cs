using System.Text.RegularExpressions;
using Ballast.Admin;
using Ballast.Admin.Status;
using Ballast.ComponentBase.Processes;
using Ballast.Monitoring.Doctor;

namespace Ballast.Apply.Ssh;

/// <summary>Reads the text of older builds. These are their sentences: they do not follow a rewording in this build.</summary>
internal static partial class LegacyMessages
{
    /// <summary>Builds up to 0.8.0 write no <see cref="CommandMessage"/>.</summary>
    public static IEnumerable<CommandMessage> In(ProcessResult result)
    {
        foreach (var line in result.Error.Split('\n').Where(line => line is ['!', ' ', ..]))
            yield return new(CommandMessage.Warning, line[2..], CodeOf(Warnings().Match(line)));
        if (LastError().Match(result.Error) is { Success: true, Groups: [_, { Value: var text }, var hint] })
            yield return new(CommandMessage.Error, text, CodeOf(Errors().Match(text)), hint.Success ? hint.Value : null);
        foreach (Match found in Results().Matches(result.Output))
            yield return new(CommandMessage.Result, found.Value, CodeOf(found));
    }

    /// <summary>Builds up to 0.12.0 send some errors without the code that they have now.</summary>
    public static CommandMessage WithCode(CommandMessage message) =>
        message is { Level: CommandMessage.Error, Code: null } ? message with { Code = CodeOf(LaterCoded().Match(message.Text)) } : message;

    /// <summary>Builds up to 0.12.0 only print them.</summary>
    public static string[] RenewedIn(string output) => [.. Renewed().Matches(output).Select(found => found.Value)];

    /// <summary>Builds up to 0.12.0 send no <see cref="FailureBudget.HasTwoHistories"/>.</summary>
    public static bool HasTwoHistories(FailureBudget budget) => budget.Summary == "etcd has two histories, so writes may be lost.";

    /// <summary>Builds up to 0.12.0 send no <see cref="Finding.IsOfOtherHosts"/>.</summary>
    public static bool IsOfOtherHosts(Finding finding) => finding.Summary == "certificate files on other machines were not checked";

    /// <summary>Builds before 0.10.0 send no <see cref="MessageCodes.RestorePlan"/>, so what they have printed is edited.</summary>
    /// <param name="source">What the host was told to restore; <paramref name="from"/> is the user's name for it.</param>
    /// <param name="then">Takes the place of the line about members that leave.</param>
    public static string[] RestorePlanIn(string output, string source, string from, string then)
    {
        var lines = output.Replace(source, from, StringComparison.Ordinal).TrimEnd().Split('\n');
        return [.. lines[..^1].Where(line => !line.StartsWith("Leaving", StringComparison.Ordinal)), then, lines[^1]];
    }

    /// <summary>Each group is named after one of the <see cref="MessageCodes"/>.</summary>
    private static string? CodeOf(Match match) => match.Groups.Values.Skip(1).FirstOrDefault(group => group.Success)?.Name;

    [GeneratedRegex(@"\A(?:.*\n)?ballast [^\n]*?: (?<text>.*?)(?:\n  try: (?<hint>[^\n]*).*|\n*)\z", RegexOptions.Singleline)]
    private static partial Regex LastError();

    [GeneratedRegex(
        "(?<Locked>another ballast command is changing|is changing a host, since)|(?<UnknownFlag>^unknown flag)"
            + "|(?<NotConfirmed>was not confirmed)|(?<MemberHealthy>nothing to replace)|(?<NoLog>has not logged anything yet$)"
            + "|(?<NoImage>^there is no image )"
    )]
    private static partial Regex Errors();

    [GeneratedRegex("(?<UnknownCommand>^unknown command)|(?<UnknownRequest>only ballast apply of the same build can use this command$)")]
    private static partial Regex LaterCoded();

    [GeneratedRegex(@"\S+(?= renewed$)", RegexOptions.Multiline)]
    private static partial Regex Renewed();

    [GeneratedRegex("(?<StillRegistered> node|this member)")]
    private static partial Regex Warnings();

    [GeneratedRegex(@"(?<NothingToReset>nothing to do)|(?<ImageChanged>^\S+)(?= is (?:loaded on|removed from) )", RegexOptions.Multiline)]
    private static partial Regex Results();
}
