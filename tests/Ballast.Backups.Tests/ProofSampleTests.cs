using Ballast.Backups.Proofs;

namespace Ballast.Backups.Tests;

public sealed class ProofSampleTests
{
    [Theory]
    [InlineData(10, 10)]
    [InlineData(150, 150)]
    [InlineData(400, 200)]
    public void As_many_resources_as_possible_have_an_object_in_it(int resources, int covered)
    {
        var sample = ProofSample.Draw(Keys(resources), "/registry/", new Random(1));

        Assert.Equal(covered, sample.DistinctBy(ResourceOf).Count());
        Assert.InRange(sample.Count, covered + (resources < 200 ? 1 : 0), 200);
    }

    [Fact]
    public void No_resource_is_left_out_of_every_proof()
    {
        var samples = Enumerable.Range(0, 30).SelectMany(seed => ProofSample.Draw(Keys(400), "/registry/", new Random(seed)));

        Assert.Equal(400, samples.DistinctBy(ResourceOf).Count());
    }

    private static IEnumerable<string> Keys(int resources) =>
        from resource in Enumerable.Range(0, resources)
        from item in Enumerable.Range(0, 20)
        select $"/registry/example.com/things{resource}/default/{item}";

    private static string ResourceOf(string key) => key.Split('/')[3];
}
