using System.CommandLine;
using System.CommandLine.Completions;

namespace Ballast.Integration.Tests.Releases;

/// <summary>What worked keeps working.</summary>
[Trait("Shares", "NoCluster")]
public sealed class ReleasedCommandTests
{
    public static TheoryData<string> Formats => [.. Release.Formats];

    [Theory]
    [MemberData(nameof(Formats))]
    public void Every_released_command_flag_and_choice_is_still_there(string format)
    {
        var root = CommandTree.For([]);
        var commands = new Release(format).Read("commands.txt").ToList();
        Assert.Contains(commands, c => c.Command == "etcd snapshot save");
        var lost =
            from released in commands
            let command = Find(root, released.Command)
            from flag in released.Words
            where command is null || !Takes([.. command.Options, .. root.Options], flag.Split('=', '|'))
            select $"ballast {released.Command} {flag}";
        Assert.True(!lost.Any(), string.Join('\n', lost));
    }

    private static Command? Find(Command root, string words) =>
        CommandTree
            .WithoutAlias(words.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Aggregate<string, Command?>(root, (parent, word) =>
                parent?.Subcommands.FirstOrDefault(c => IsCalled(c.Name, c.Aliases, word))
            );

    /// <param name="options">What the command has now.</param>
    /// <param name="flag">A name, and the values that it offered.</param>
    private static bool Takes(Option[] options, string[] flag) =>
        options.FirstOrDefault(o => IsCalled(o.Name, o.Aliases, flag[0])) is { } option
        && option.GetCompletions(CompletionContext.Empty).Select(c => c.Label).ToList() is var choices
        && (choices.Count == 0 || flag[1..].All(choices.Contains));

    private static bool IsCalled(string name, IEnumerable<string> aliases, string word) => name == word || aliases.Contains(word);
}
