using System.Text.RegularExpressions;

namespace Ballast.Architecture.Tests;

public sealed class WorkflowTests
{
    /// <summary>Whoever controls an action can move its tags, and would then run with the right to publish our packages.</summary>
    [Fact]
    public void Every_action_is_pinned_by_commit() =>
        Repository.AssertNone(
            from workflow in new DirectoryInfo(Path.Combine(Repository.Root.FullName, ".github/workflows")).GetFiles()
            from action in Regex.Matches(File.ReadAllText(workflow.FullName), @"(?<=uses: )[^.\s]\S*")
            where !Regex.IsMatch(action.Value, "@[0-9a-f]{40}$")
            select $"{workflow.Name} uses {action.Value}: name its commit, with the version in a comment"
        );
}
