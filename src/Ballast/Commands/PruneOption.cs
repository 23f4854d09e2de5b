using System.CommandLine;
using Ballast.Admin;
using Ballast.Apply;

namespace Ballast.Commands;

/// <summary><c>--prune</c> for everything, or <c>--prune=hosts,data</c>.</summary>
internal sealed class PruneOption : Option<string[]>
{
    private static readonly Dictionary<string, PruneScope> Scopes = Enum.GetValues<PruneScope>()
        .Except([PruneScope.None, PruneScope.All])
        .ToDictionary(scope => $"{scope}".ToLowerInvariant());

    public PruneOption(string description)
        : base("--prune") => (Description, HelpName, Arity) = (description, "WHAT", ArgumentArity.ZeroOrMore);

    /// <exception cref="ClusterException">It names something else.</exception>
    public PruneScope Of(ParseResult result)
    {
        if (result.GetResult(this) is not { } given)
            return PruneScope.None;
        // The parser takes this for the plain flag, but it comes from an empty variable.
        if (Environment.GetCommandLineArgs().Contains($"{Name}="))
            return Parse("");
        return given
            .Tokens.SelectMany(token => token.Value.Split(','))
            .Select(Parse)
            .DefaultIfEmpty(PruneScope.All)
            .Aggregate((a, b) => a | b);
    }

    private static PruneScope Parse(string word) =>
        Scopes.TryGetValue(word, out var scope) ? scope
        : bool.TryParse(word, out var isOn) ? (isOn ? PruneScope.All : PruneScope.None)
        : throw new ClusterException($"--prune does not know \"{word}\": choose from {string.Join(", ", Scopes.Keys)}", 2);
}
