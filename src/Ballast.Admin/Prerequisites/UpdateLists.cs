using System.Globalization;
using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace Ballast.Admin.Prerequisites;

/// <summary>Reads what the package managers say that they would update.</summary>
internal static partial class UpdateLists
{
    /// <param name="states">A line for each package of dpkg, with its state and its name.</param>
    public static List<string> Unfinished(string states) =>
        [
            .. from line in states.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            let words = line.Split(' ')
            where words[0] is not ("installed" or "not-installed" or "config-files")
            select $"{words[^1]} is {words[0]}",
        ];

    /// <param name="simulation">The output of <c>apt-get --simulate</c>.</param>
    public static List<PackageUpdate> OfApt(string simulation) => [.. AptLine().Matches(simulation).Select(UpdateIn)];

    /// <summary>Also those that apt keeps back.</summary>
    /// <param name="simulation">With <c>--verbose-versions</c>.</param>
    public static List<PackageUpdate> OfferedByApt(string simulation) =>
        [.. OfApt(simulation).UnionBy(AptListEntry().Matches(simulation).Select(UpdateIn), update => update.Name)];

    /// <summary>What apt would choose if there were no other minor version; null if that is the installed one.</summary>
    /// <param name="policy">The output of <c>apt-cache policy</c>, which has the newest first.</param>
    public static PackageUpdate? FixBehind(PackageUpdate upgrade, string policy)
    {
        var versions = AptVersion()
            .Matches(policy)
            .Select(line =>
                (
                    Update: upgrade with
                    {
                        To = line.Groups[1].Value,
                    },
                    Priority: int.Parse(line.Groups[2].Value, CultureInfo.InvariantCulture)
                )
            )
            .ToList();
        var installed = versions.FindIndex(version => version.Update.To == upgrade.From);
        var best = versions
            .Take(installed + 1)
            .Where(version => !version.Update.IsUpgrade)
            .DefaultIfEmpty()
            .MaxBy(version => version.Priority)
            .Update;
        return best?.To == upgrade.From ? null : best;
    }

    /// <param name="offered">That of <c>dnf check-update</c>, which wraps long lines.</param>
    /// <param name="installed">A line <c>NAME VERSION</c> for each package.</param>
    public static List<PackageUpdate> OfDnf(string offered, string installed)
    {
        var versions = installed.Split('\n').Select(line => line.Split(' ')).ToLookup(words => words[0], words => words[^1]);
        return
        [
            .. DnfLine()
                .Matches(offered.Split("\nObsoleting")[0])
                .Select(line => new PackageUpdate(
                    line.Groups[1].Value,
                    versions[line.Groups[1].Value].LastOrDefault(""),
                    line.Groups[2].Value
                ))
                .Distinct(),
        ];
    }

    /// <param name="xml">That of <c>zypper --xmlout list-updates</c>.</param>
    public static List<PackageUpdate> OfZypper(string xml) =>
        [
            .. from update in XDocument.Parse(xml).Descendants("update-list").Elements("update")
            select new PackageUpdate(
                $"{update.Attribute("name")?.Value}",
                $"{update.Attribute("edition-old")?.Value}",
                $"{update.Attribute("edition")?.Value}"
            ),
        ];

    private static PackageUpdate UpdateIn(Match line) => new(line.Groups[1].Value, line.Groups[2].Value, line.Groups[3].Value);

    [GeneratedRegex(@"^ +(\S+) \((\S+) => (\S+)\)", RegexOptions.Multiline)]
    private static partial Regex AptListEntry();

    [GeneratedRegex(@"^ [ *]{3} (\S+) (-?\d+)", RegexOptions.Multiline)]
    private static partial Regex AptVersion();

    [GeneratedRegex(@"^Inst (\S+) (?:\[([^\]]*)\] )?\((\S+)", RegexOptions.Multiline)]
    private static partial Regex AptLine();

    [GeneratedRegex(@"^(\w\S*)\.\w+\s+(\S+-\S+)\s+\S+ *$", RegexOptions.Multiline)]
    private static partial Regex DnfLine();
}
