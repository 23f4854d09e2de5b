namespace Ballast.TestClusters.Tests;

public sealed class PublicApiTests
{
    [Fact]
    public void The_public_API_is_the_recorded_one() => PublicApi.AssertIsRecorded(typeof(TestCluster).Assembly);
}
