using System.Text.RegularExpressions;

namespace Ballast.Architecture.Tests;

/// <summary>In the projects that work on hosts, what no other project needs is internal.</summary>
public sealed partial class VisibilityTests
{
    [Theory]
    [InlineData("Ballast.Admin")]
    [InlineData("Ballast.Apply")]
    [InlineData("Ballast.Backups")]
    [InlineData("Ballast.Drills")]
    [InlineData("Ballast.Laboratory")]
    [InlineData("Ballast.Monitoring")]
    public void A_public_type_is_needed_by_another_project(string name)
    {
        var projects = Repository.Projects("src").Concat(Repository.Projects("bench")).Concat(Repository.Projects("tests")).ToList();
        var types = projects.Single(p => p.Name == name).Sources.SelectMany(source => PublicType().Matches(source.Text)).ToList();
        var needed = projects
            .Where(p => p.Name != name && p.Name != $"{name}.Tests")
            .SelectMany(p => p.Sources)
            .Where(source => source.Text.Contains(name["Ballast.".Length..], StringComparison.Ordinal))
            .SelectMany(source => WordsOf(source.Text))
            .ToHashSet();

        // What a needed type shows of others is needed too.
        while (types.Find(type => needed.Contains(type.Groups["name"].Value) || Extends().IsMatch(type.Value)) is { } type)
        {
            types.Remove(type);
            needed.UnionWith(WordsOf(ShownBy(type.Value)));
        }
        Repository.AssertNone(types.Select(type => $"{type.Groups["name"].Value} of {name} can be internal"));
    }

    private static string ShownBy(string type) =>
        type.StartsWith("public interface", StringComparison.Ordinal) ? type : string.Join(' ', Signature().Matches(type));

    private static IEnumerable<string> WordsOf(string code) => Word().Matches(code).Select(word => word.Value);

    /// <summary>The formatter puts only a type's first and last lines at the margin.</summary>
    [GeneratedRegex(@"^public [a-z ]*(class|record|struct|enum|interface) (?<name>[A-Z]\w*).*(\n([ {}):].*)?$)*", RegexOptions.Multiline)]
    private static partial Regex PublicType();

    [GeneratedRegex(@"^ *(public|protected) (\([^()]*\)|[^={;])*", RegexOptions.Multiline)]
    private static partial Regex Signature();

    [GeneratedRegex(@"^    (extension|public static [^=]*?\(\s*this )", RegexOptions.Multiline)]
    private static partial Regex Extends();

    [GeneratedRegex(@"\b[A-Z]\w+")]
    private static partial Regex Word();
}
