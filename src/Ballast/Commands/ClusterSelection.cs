using System.CommandLine;
using Ballast.Laboratory.Clusters;

namespace Ballast.Commands;

/// <summary>The two options by which every cluster command finds its cluster.</summary>
internal sealed class ClusterSelection
{
    private readonly Option<string> _name = new("--name")
    {
        Description = "The cluster's name.",
        DefaultValueFactory = _ => ClusterDirectory.DefaultName,
        HelpName = "NAME",
    };

    private readonly Option<string> _dataDirectory = new("--data-dir")
    {
        Description = "The folder that holds the clusters.",
        DefaultValueFactory = _ => ClusterDirectory.DefaultDataDirectory,
        HelpName = "DIR",
    };

    public ClusterSelection(Command command)
    {
        command.Options.Add(_name);
        command.Options.Add(_dataDirectory);
    }

    public string Name(ParseResult result) => result.GetValue(_name)!;

    /// <summary>The options that a follow-up command needs to select the same target, with a leading space; empty if none.</summary>
    public string Flags(ParseResult result, string name) => Directory(result).Named(name).Flags;

    /// <summary>Did the user say which cluster?</summary>
    public bool IsGiven(ParseResult result) =>
        new[] { _name.Name, _dataDirectory.Name }.Any(o =>
            result.GetResult(o) is System.CommandLine.Parsing.OptionResult { Implicit: false }
        );

    public ClusterDirectory Directory(ParseResult result) => new(result.GetValue(_dataDirectory)!, result.GetValue(_name)!);
}
