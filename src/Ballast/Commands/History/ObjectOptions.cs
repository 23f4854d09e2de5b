using System.CommandLine;
using Ballast.Backups.History;

namespace Ballast.Commands.History;

/// <summary>kubectl's ways to name objects, and the switch for Secrets.</summary>
internal sealed class ObjectOptions
{
    private readonly Argument<string[]> _names = new("TYPE[/NAME]")
    {
        Description = "The objects, as for kubectl.",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private readonly Option<string?> _namespace = new("--namespace", "-n") { Description = "Their namespace.", HelpName = "NAME" };
    private readonly Option<string?> _selector = new("--selector", "-l") { Description = "Their labels.", HelpName = "SELECTOR" };

    public ObjectOptions(Command command)
    {
        _names.Validators.Add(given =>
        {
            // Or a mistyped --dry-run would be taken for a name.
            if (given.Tokens.FirstOrDefault(token => token.Value.StartsWith('-')) is { } flag)
                given.AddError($"unknown flag: {flag.Value}");
        });
        command.Arguments.Add(_names);
        foreach (var option in (Option[])[_namespace, _selector, ShowSecrets])
            command.Options.Add(option);
    }

    public Option<bool> ShowSecrets { get; } = new("--show-secrets") { Description = "Show the values of Secrets." };

    public ObjectSelection Of(ParseResult result) =>
        ObjectSelection.Parse(result.GetValue(_names) ?? [], result.GetValue(_namespace), result.GetValue(_selector));
}
