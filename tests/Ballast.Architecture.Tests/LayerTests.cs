namespace Ballast.Architecture.Tests;

/// <summary>References between projects point down one list; see docs/architecture.md.</summary>
public sealed class LayerTests
{
    private const string Executable = "Ballast";

    /// <summary>These put components together in a test's process. The executable uses neither.</summary>
    private static readonly string[] Packages = ["Ballast.TestClusters.Aspire", "Ballast.TestClusters"];

    /// <summary>An operation on hosts with libraries of its own; it alone uses a component, Ballast.Admin.</summary>
    private const string Backups = "Ballast.Backups";

    /// <summary>These work on hosts, so they build on Ballast.Admin.</summary>
    private static readonly string[] Operations = ["Ballast.Laboratory", "Ballast.Apply", "Ballast.Drills", "Ballast.Monitoring", Backups];

    private static readonly string[] Components =
    [
        "Ballast.ApiServer",
        "Ballast.ControllerManager",
        "Ballast.Scheduler",
        "Ballast.Kubelet",
        "Ballast.LoadBalancer",
        "Ballast.Proxy",
        "Ballast.Admin",
    ];

    /// <summary>What components are made of, top to bottom.</summary>
    private static readonly string[] Shared =
    [
        "Ballast.Client",
        "Ballast.Etcd",
        "Ballast.ComponentBase",
        "Ballast.Cel",
        "Ballast.ApiMachinery",
    ];

    /// <summary>Compiles the schemas while ApiMachinery is built; nothing of it is in the result.</summary>
    private const string BuildTool = "SchemaCompiler";

    [Fact]
    public void Every_project_has_its_place_in_the_list() =>
        Assert.Equal(
            Operations.Append(Executable).Concat(Packages).Concat(Components).Concat(Shared).Order(StringComparer.Ordinal),
            Repository.Projects("src").Select(p => p.Name).Order(StringComparer.Ordinal)
        );

    [Fact]
    public void References_point_down() =>
        Repository.AssertNone(
            from project in Repository.Projects("src")
            from reference in project.References
            where reference != BuildTool && Row(reference) <= Row(project.Name)
            select $"{project.Name} references {reference}, which is not below it"
        );

    [Fact]
    public void No_source_names_a_component_of_another_project() =>
        Repository.AssertNone(
            from project in Repository.Projects("src")
            where project.Name != Executable && !Packages.Contains(project.Name)
            from source in project.Sources
            from component in Components
            where component != project.Name && !(Operations.Contains(project.Name) && component == "Ballast.Admin")
            where source.Text.Contains($"using {component}", StringComparison.Ordinal)
            select $"{project.Name}/{source.Path} uses {component}"
        );

    [Fact]
    public void Only_test_clusters_use_the_embedded_store() =>
        Repository.AssertNone(
            from project in Repository.Projects("src")
            where !Packages.Contains(project.Name)
            from source in project.Sources
            where source.Path != "EmbeddedStore.cs" && source.Text.Contains("EmbeddedStore", StringComparison.Ordinal)
            select $"{project.Name}/{source.Path} uses the store that keeps nothing on a disk"
        );

    [Fact]
    public void Each_project_has_tests_and_each_test_project_a_project()
    {
        var tests = Repository.Projects("tests").Select(p => p.Name).Where(n => n.EndsWith(".Tests", StringComparison.Ordinal)).ToHashSet();
        // The executable is what the integration tests run; the architecture and the simulation are everybody's.
        Assert.Equal(
            Components
                .Concat(Shared)
                .Concat(Operations)
                .Concat(Packages)
                .Select(name => name + ".Tests")
                .Concat(["Ballast.Integration.Tests", "Ballast.Architecture.Tests", "Ballast.Simulation.Tests", "Ballast.Bench.Load.Tests"])
                .Order(StringComparer.Ordinal),
            tests.Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public void No_test_project_is_without_tests() =>
        Repository.AssertNone(
            from project in Repository.Projects("tests")
            where project.Name.EndsWith(".Tests", StringComparison.Ordinal)
            where
                !project.Sources.Any(s =>
                    s.Text.Contains("[Fact", StringComparison.Ordinal) || s.Text.Contains("[Theory", StringComparison.Ordinal)
                )
            select $"{project.Name} has no test"
        );

    [Fact]
    public void Every_project_is_in_the_solution()
    {
        var solution = File.ReadAllText(Path.Combine(Repository.Root.FullName, "Ballast.slnx"));
        Repository.AssertNone(
            from folder in new[] { "src", "tests", "bench", "eng" }
            from project in Repository.Projects(folder)
            where !solution.Contains($"\"{Repository.RelativePath(project.File)}\"", StringComparison.Ordinal)
            select $"{project.Name} is not in Ballast.slnx"
        );
    }

    /// <summary>Components share a row, so that none may reference another.</summary>
    private static int Row(string project) =>
        project == Executable ? 0
        : Array.IndexOf(Packages, project) is >= 0 and var package ? package - Packages.Length
        : Array.IndexOf(Operations, project) is >= 0 and var operation ? 1 + operation
        : Components.Contains(project) ? 1 + Operations.Length
        : Array.IndexOf(Shared, project) is >= 0 and var at ? 2 + Operations.Length + at
        : throw new ArgumentException($"{project} has no place in the list of layers");
}
