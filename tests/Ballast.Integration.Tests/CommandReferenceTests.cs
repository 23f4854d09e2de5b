using System.CommandLine;
using System.CommandLine.Completions;
using System.Text;
using Ballast.Integration.Tests.Documents;

namespace Ballast.Integration.Tests;

/// <summary>The command reference is generated from the command tree.</summary>
[Trait("Shares", "NoCluster")]
public sealed class CommandReferenceTests
{
    private const string Head = """
        # Commands

        Generated from the program's help: `UPDATE=1 ./ballast test CommandReferenceTests` writes this page.

        `--help` also shows defaults and examples. A component's flags are upstream's: see its `--help`, and its page.
        `ballast backup` is short for `ballast etcd snapshot`, and `ballast restore` for `ballast etcd snapshot restore`.

        ## Common flags

        | flag | meaning |
        | --- | --- |

        """;

    /// <summary>The rows of the flags that many commands share.</summary>
    private static readonly List<string> Common =
    [
        .. OptionsBelow(CommandTree.For([])).CountBy(Row).Where(row => row.Value >= 20).Select(row => row.Key),
    ];

    [Fact]
    public void The_reference_says_what_the_help_says()
    {
        var page = new StringBuilder(Head).AppendJoin("", Common);
        foreach (var command in CommandTree.For([]).Subcommands.Where(c => !c.Hidden))
            Describe(command, "ballast", page);
        var file = Path.Combine(ConsoleCommand.Root(), "docs/reference/commands.md");
        if (Environment.GetEnvironmentVariable("UPDATE") == "1")
            File.WriteAllText(file, page.ToString());
        Assert.True(page.ToString() == File.ReadAllText(file), "it is outdated: UPDATE=1 ./ballast test CommandReferenceTests");
    }

    [Fact]
    public void The_help_lists_every_command_under_a_heading()
    {
        var help = HelpOf("--help");
        Assert.Contains("from one file:\n  apply ", help, StringComparison.Ordinal);
        Assert.All(CommandTree.For([]).Subcommands, command =>
            Assert.Equal(!command.Hidden, help.Contains($"\n  {command.Name} ", StringComparison.Ordinal))
        );
    }

    [Theory]
    [InlineData("backup list --help", "etcd snapshot list --help")]
    [InlineData("restore --help", "etcd snapshot restore --help")]
    public void An_alias_is_its_command(string alias, string command) => Assert.Equal(HelpOf(command), HelpOf(alias));

    private static string HelpOf(string line)
    {
        var arguments = CommandTree.WithoutAlias(line.Split(' '));
        using var output = new StringWriter();
        Assert.Equal(0, CommandTree.For(arguments).Parse(arguments).Invoke(new() { Output = output }));
        return $"{output}";
    }

    private static void Describe(Command command, string parent, StringBuilder page)
    {
        var path = $"{parent} {command.Name}";
        page.Append(null, $"\n{(parent == "ballast" ? "##" : "###")} {path}\n\n{Text(command.Description)}\n");
        var common = Options(command).Where(o => Common.Contains(Row(o))).ToList();
        List<string> rows =
        [
            .. command.Arguments.Select(a => $"| `{a.Name}` | {Text(a.Description)} |\n"),
            .. Options(command).Except(common).Select(Row),
        ];
        if (rows.Count > 0)
            page.Append("\n| argument or flag | meaning |\n| --- | --- |\n").AppendJoin("", rows);
        if (common.Count > 0)
            page.Append(null, $"\n[Common flags](#common-flags): `{string.Join("`, `", common.Select(o => o.Name))}`.\n");
        // Phases all have the flags of their command.
        if (command.Name == "phase")
        {
            page.Append('\n').AppendJoin("", command.Subcommands.Select(phase => $"- `{phase.Name}`: {Text(phase.Description)}\n"));
            return;
        }
        foreach (var sub in command.Subcommands.Where(c => !c.Hidden))
            Describe(sub, path, page);
    }

    private static IEnumerable<Option> Options(Command command) =>
        ProgramName.IsComponent(command.Name) ? [] : command.Options.Where(o => !o.Hidden);

    private static IEnumerable<Option> OptionsBelow(Command parent) =>
        parent.Subcommands.Where(c => !c.Hidden && c.Name != "phase").SelectMany(c => Options(c).Concat(OptionsBelow(c)));

    private static string Row(Option option) =>
        $"| `{string.Join("`, `", option.Aliases.Prepend(option.Name))}` | {Text(option.Description)}{Choices(option)} |\n";

    private static string Choices(Option option) =>
        option.ValueType == typeof(string) && option.GetCompletions(CompletionContext.Empty).ToList() is [_, ..] choices
            ? $" One of `{string.Join("`, `", choices.Select(c => c.Label))}`."
            : "";

    private static string Text(string? help) => (help ?? "").ReplaceLineEndings(" ").Replace("|", "\\|").Replace("<", "\\<");
}
