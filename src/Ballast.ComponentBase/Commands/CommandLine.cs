using System.CommandLine;
using System.CommandLine.Completions;
using System.CommandLine.Parsing;
using Ballast.ComponentBase.Flags;

namespace Ballast.ComponentBase.Commands;

/// <summary>
/// Runs a command tree: what cannot be parsed ends with one sentence that names it and the nearest valid word, and exit code 2.
/// </summary>
public static class CommandLine
{
    private const string Program = "ballast";

    /// <param name="program">What is typed to run the root.</param>
    /// <param name="report">Gets the sentence, and whether it is about an unknown flag. Returns false to have it printed.</param>
    public static async Task<int> InvokeAsync(
        Command root,
        string[] args,
        string program = Program,
        Func<string, bool, bool>? report = null
    )
    {
        var result = Parse(root, AsFlags(args));
        var isUnderstood = result.Errors.Count == 0 && FlagAmongArguments(result) is null;
        if (isUnderstood || IsHelp(result))
            return await result.InvokeAsync(
                new InvocationConfiguration { ProcessTerminationTimeout = null, EnableDefaultExceptionHandler = false }
            );
        if (report?.Invoke(Explain(result), Unknown(result) is ['-', ..]) == true)
            return 2;
        var path = PathOf(result.CommandResult, program);
        await Console.Error.WriteLineAsync($"{path}: {Explain(result)}");
        await Console.Error.WriteLineAsync($"See '{path} --help'.");
        return 2;
    }

    /// <summary>The parser sees no value in <c>--name=</c>, and would take the next word for it. A component gets the empty one.</summary>
    public static ParseResult Parse(Command command, string[] args)
    {
        var result = command.Parse(args);
        var empty = result.CommandResult.Command.Options.Where(FlagSet.TakesValue).Select(option => option.Name + "=").ToHashSet();
        return empty.Overlaps(args)
            ? command.Parse([.. args.SelectMany(word => empty.Contains(word) ? [word[..^1], ""] : new[] { word })])
            : result;
    }

    /// <summary>Other programs accept these words, so users type them out of habit.</summary>
    private static string[] AsFlags(string[] args) =>
        args switch
        {
            [] => ["--help"],
            ["help", .. var command] => [.. command, "--help"],
            ["version"] => ["--version"],
            _ => args,
        };

    /// <summary>Something other than the command itself answers, like <c>--help</c>, whatever else is on the line.</summary>
    private static bool IsHelp(ParseResult result) =>
        result.Action is not null and not System.CommandLine.Invocation.ParseErrorAction
        && result.Action != result.CommandResult.Command.Action;

    /// <summary>The parser takes an unknown flag for an argument if the command has room for one. After <c>--</c> that is right.</summary>
    private static string? FlagAmongArguments(ParseResult result) =>
        result.Tokens.Any(t => t.Type == TokenType.DoubleDash)
            ? null
            : result
                .CommandResult.Children.OfType<ArgumentResult>()
                .SelectMany(a => a.Tokens)
                .Select(t => t.Value)
                .FirstOrDefault(v => v.Length > 1 && v[0] == '-');

    private static string? Unknown(ParseResult result) =>
        FlagAmongArguments(result) ?? (result.UnmatchedTokens is [var first, ..] ? first : null);

    private static string Explain(ParseResult result)
    {
        if (Unknown(result) is { } unknown)
        {
            var command = result.CommandResult.Command;
            var isFlag = unknown.StartsWith('-');
            var flag = unknown.Split('=', 2)[0];
            var known = isFlag
                ? Options(result.CommandResult).Select(o => o.Name)
                : command.Subcommands.Where(c => !c.Hidden).Select(c => c.Name);
            var nearest = Nearest(flag, known);
            var what =
                isFlag ? "unknown flag"
                : command.Subcommands.Count > 0 ? "unknown command"
                : "unexpected argument";
            return $"{what} \"{flag}\"" + (nearest is null ? "" : $", did you mean \"{nearest}\"?");
        }
        return result.Errors[0].SymbolResult switch
        {
            OptionResult { Option: var option, Tokens: [var given, ..] }
                when WrongValue(option, option.ValueType, given.Value) is { } problem => $"{option.Name}: \"{given.Value}\" {problem}",
            ArgumentResult { Argument: var argument, Tokens: [var given, ..] }
                when WrongValue(argument, argument.ValueType, given.Value) is { } problem =>
                $"{argument.Name}: \"{given.Value}\" {problem}",
            ArgumentResult { Tokens: [], Parent: CommandResult } missing => $"{missing.Argument.Name} is missing",
            CommandResult { Command: { Action: null, Subcommands: [_, ..] commands } } =>
                $"a command is missing: choose from {string.Join(", ", commands.Where(c => !c.Hidden).Select(c => c.Name))}",
            _ => result.Errors[0].Message,
        };
    }

    private static string? WrongValue(Symbol symbol, Type type, string value)
    {
        if (type == typeof(int) || type == typeof(int?))
            return int.TryParse(value, out _) ? null : "is not a whole number";
        var choices = symbol.GetCompletions(CompletionContext.Empty).Select(choice => choice.Label).ToList();
        return type == typeof(string) && choices.Count > 0 && !choices.Contains(value)
            ? $"is not one of {string.Join(", ", choices)}"
            : null;
    }

    private static IEnumerable<Option> Options(CommandResult command) =>
        command.Command.Options.Concat(command.Parent is CommandResult parent ? Options(parent).Where(o => o.Recursive) : []);

    /// <summary>The command as it is typed: <c>ballast node kill</c>.</summary>
    public static string PathOf(CommandResult command, string program = Program) =>
        command.Parent is CommandResult parent ? $"{PathOf(parent, program)} {command.Command.Name}" : program;

    /// <summary>The known word with the fewest edits, if it is close enough to be a typo.</summary>
    public static string? Nearest(string word, IEnumerable<string> known) =>
        known
            .Select(k => (Word: k, Edits: Distance(word, k)))
            .Where(k => k.Edits <= Math.Max(2, word.Length / 4))
            .OrderBy(k => k.Edits)
            .ThenBy(k => k.Word, StringComparer.Ordinal)
            .Select(k => k.Word)
            .FirstOrDefault();

    /// <summary>How many letters were added, left out, changed, or swapped with their neighbour.</summary>
    private static int Distance(string a, string b)
    {
        var edits = new int[a.Length + 1, b.Length + 1];
        for (var i = 0; i <= a.Length; i++)
        {
            for (var j = 0; j <= b.Length; j++)
            {
                edits[i, j] =
                    i == 0 || j == 0
                        ? i + j
                        : Math.Min(
                            Math.Min(edits[i - 1, j] + 1, edits[i, j - 1] + 1),
                            edits[i - 1, j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1)
                        );
                if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
                    edits[i, j] = Math.Min(edits[i, j], edits[i - 2, j - 2] + 1);
            }
        }
        return edits[a.Length, b.Length];
    }
}
