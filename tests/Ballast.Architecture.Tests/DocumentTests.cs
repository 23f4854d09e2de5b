using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace Ballast.Architecture.Tests;

/// <summary>Documents agree with what they speak of.</summary>
public sealed partial class DocumentTests
{
    /// <summary>Alerts of 0.8.0 and earlier link to these, and stay in users' Prometheus. Each points to its new place.</summary>
    private static readonly string[] MovedRunbooks =
    [
        "admission.md#the-fail-safe",
        "etcd.md#space",
        "monitoring.md#a-clock-is-off",
        "monitoring.md#alerts-and-drills",
        "priority-and-fairness.md#finding-the-culprit",
    ];

    private static string Docs => Path.Combine(Repository.Root.FullName, "docs");

    private static string AlertRules =>
        File.ReadAllText(Path.Combine(Repository.Root.FullName, "src/Ballast.Monitoring/Prometheus/rules.yml"));

    private static IEnumerable<FileInfo> Documents => Repository.Files(Repository.Root).Where(f => f.Extension == ".md");

    [Fact]
    public void Every_package_has_its_reason_in_a_decision()
    {
        var explained = Repository
            .Files(new DirectoryInfo(Path.Combine(Repository.Root.FullName, "docs/decisions")))
            .SelectMany(f => File.ReadLines(f.FullName))
            .Where(line => line.StartsWith('|'))
            .SelectMany(line => line.Split('|')[1].Split(',', StringSplitOptions.TrimEntries))
            .ToHashSet();
        Repository.AssertNone(
            from package in XDocument.Load(Path.Combine(Repository.Root.FullName, "Directory.Packages.props")).Descendants("PackageVersion")
            let name = package.Attribute("Include")!.Value
            where !explained.Contains(name)
            select $"{name} has no line in docs/decisions"
        );
    }

    [Fact]
    public void Every_package_of_the_program_has_a_test_that_runs_the_program()
    {
        var rows = File.ReadLines(Path.Combine(Repository.Root.FullName, "docs/decisions/0080-native-packages.md"))
            .Where(line => line.StartsWith('|'))
            .Select(line => line.Split('|'))
            .ToList();
        var tested = rows.SelectMany(row => row[1].Split(',', StringSplitOptions.TrimEntries)).ToHashSet();
        var tests = Repository.Projects("tests").Single(project => project.Name == "Ballast.Integration.Tests").Sources.ToList();
        Repository.AssertNone(
            from project in Directory.GetFiles(Path.Combine(Repository.Root.FullName, "src"), "*.csproj", SearchOption.AllDirectories)
            where !project.Contains("TestClusters", StringComparison.Ordinal)
            from package in XDocument.Load(project).Descendants("PackageReference")
            let name = package.Attribute("Include")!.Value
            where !tested.Contains(name)
            select $"{name} has no row in decision 80"
        );
        Repository.AssertNone(
            from row in rows
            from name in row[2].Split('`').Where(word => word.EndsWith("Tests", StringComparison.Ordinal))
            where !tests.Exists(source => source.Text.Contains($"class {name}", StringComparison.Ordinal))
            select $"decision 80 names {name}, which is no class of cluster tests"
        );
    }

    [Fact]
    public void Every_decision_is_numbered_dated_and_listed()
    {
        var folder = new DirectoryInfo(Path.Combine(Repository.Root.FullName, "docs/decisions"));
        var list = File.ReadAllText(Path.Combine(folder.FullName, "README.md"));
        Repository.AssertNone(
            from file in folder.EnumerateFiles("*.md")
            where file.Name != "README.md"
            let text = File.ReadAllText(file.FullName)
            where
                !Regex.IsMatch(file.Name, @"^\d{4}-[a-z0-9-]+\.md$")
                || !text.StartsWith(
                    $"# {int.Parse(file.Name[..4], System.Globalization.CultureInfo.InvariantCulture)}. ",
                    StringComparison.Ordinal
                )
                || !Regex.IsMatch(text, @"^\d{4}-\d{2}-\d{2}$", RegexOptions.Multiline)
                || !list.Contains($"({file.Name})", StringComparison.Ordinal)
            select $"docs/decisions/{file.Name} lacks its number, its title, its date or its line in README.md"
        );
    }

    [Fact]
    public void Links_lead_somewhere() =>
        Repository.AssertNone(
            from document in Documents
            from Match link in RelativeLink().Matches(File.ReadAllText(document.FullName))
            let target = Path.Combine(document.DirectoryName!, link.Groups[1].Value)
            where !File.Exists(target) && !Directory.Exists(target)
            select $"{Repository.RelativePath(document)} links to {link.Groups[1].Value}, which is not there"
        );

    [Fact]
    public void Every_alert_links_to_a_runbook() =>
        Repository.AssertNone(
            from alert in AlertRules.Split("- alert: ").Skip(1)
            let page = Regex.Match(alert, @"runbook_url: ([^#\s]+)").Groups[1].Value
            where !File.Exists(Path.Combine(Docs, page))
            select $"{alert.Split()[0]} links to docs/{page}, which is not a file"
        );

    [Fact]
    public void Anchors_in_links_are_headings() =>
        Repository.AssertNone(
            from document in Documents
            from Match link in AnchoredLink().Matches(File.ReadAllText(document.FullName))
            let url = link.Groups[1].Value
            where !HasSection(document.DirectoryName!, url.StartsWith('#') ? document.Name + url : url)
            select $"{Repository.RelativePath(document)} links to {url}, which is no heading"
        );

    [Fact]
    public void Anchors_in_alerts_are_headings() =>
        Repository.AssertNone(
            from url in Regex.Matches(AlertRules, @"runbook_url: (\S+#\S+)").Select(m => m.Groups[1].Value).Concat(MovedRunbooks)
            where !HasSection(Docs, url)
            select $"an alert links to docs/{url}, which is no heading"
        );

    [Fact]
    public void Anchors_are_made_as_GitHub_makes_them() =>
        Assert.Equal(
            ["kubeadms-files-init-and-137", "start-up", "start-up-1"],
            Anchors("# kubeadm's files, `init` and 1.37\n```toml\n# a comment\n```\n## Start-up\n### Start-up\n")
        );

    [Fact]
    public void Every_document_is_reached_from_README()
    {
        var reached = MovedRunbooks.Select(url => Path.Combine(Docs, url.Split('#')[0])).ToHashSet();
        var next = new Queue<string>([Path.Combine(Repository.Root.FullName, "README.md")]);
        while (next.TryDequeue(out var document))
        {
            if (!reached.Add(document) || !document.EndsWith(".md", StringComparison.Ordinal) || !File.Exists(document))
                continue;
            foreach (Match link in RelativeLink().Matches(File.ReadAllText(document)))
                next.Enqueue(Path.GetFullPath(Path.Combine(Path.GetDirectoryName(document)!, link.Groups[1].Value)));
        }
        Repository.AssertNone(
            from document in Documents
            where !reached.Contains(document.FullName)
            select $"no link leads from README.md to {Repository.RelativePath(document)}"
        );
    }

    [Fact]
    public void Files_that_documents_name_are_there() =>
        Repository.AssertNone(
            from document in Documents
            from Match path in NamedFile().Matches(File.ReadAllText(document.FullName))
            let named = Path.Combine(Repository.Root.FullName, path.Groups[1].Value)
            where !File.Exists(named) && !Directory.Exists(named)
            select $"{Repository.RelativePath(document)} names {path.Groups[1].Value}, which is not there"
        );

    private static bool HasSection(string folder, string url)
    {
        var parts = url.Split('#', 2);
        var page = Path.Combine(folder, parts[0]);
        return File.Exists(page) && Anchors(File.ReadAllText(page)).Contains(parts[1]);
    }

    private static IEnumerable<string> Anchors(string markdown) =>
        Heading()
            .Matches(CodeBlock().Replace(markdown, ""))
            .GroupBy(heading => Regex.Replace(heading.Groups[1].Value.ToLowerInvariant(), @"[^\w -]", "").Replace(' ', '-'))
            .SelectMany(same => same.Select((_, i) => i == 0 ? same.Key : $"{same.Key}-{i}"));

    [GeneratedRegex("^#+ (.+)$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex("^```.*?^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex CodeBlock();

    [GeneratedRegex(@"\]\((?!https?:)((?:[^)#\s]+\.md)?#[^)\s]+)\)")]
    private static partial Regex AnchoredLink();

    /// <summary>A path from the root on, whole.</summary>
    [GeneratedRegex(@"`((?:src|tests|eng|docs|bench)/[\w./-]+)`")]
    private static partial Regex NamedFile();

    [GeneratedRegex(@"\]\((?!https?:|#|mailto:)([^)#\s]+)")]
    private static partial Regex RelativeLink();
}
