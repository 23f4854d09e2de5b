using Ballast.Drills.Reports;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Drills;

public sealed class DrillCompareTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("ballast-reports-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData(Verdict.Passed, Verdict.Failed, 3)]
    [InlineData(Verdict.Failed, Verdict.Passed, 0)]
    public async Task Only_a_regression_fails_the_command(Verdict before, Verdict after, int code)
    {
        var compared = await Shell.RunAsync(TestCluster.Program, ["drill", "compare", Saved(before), Saved(after)]);

        Assert.Equal(code, compared.Code);
        Assert.Contains("quorum-lost", compared.Output, StringComparison.Ordinal);
    }

    private string Saved(Verdict verdict)
    {
        var (folder, when) = (Path.Combine(_folder.FullName, $"{verdict}"), DateTimeOffset.UnixEpoch);
        new DrillReport("test", "v0.1.0", when, 1, [new("quorum-lost", "", verdict, when, when)]).Save(folder);
        return folder;
    }
}
