namespace Ballast.Architecture.Tests;

/// <summary>Runs this assembly again, with a choice of <see cref="Examples"/>.</summary>
public sealed class LongTestsTests
{
    [Theory]
    [InlineData("", "*", 1)]
    [InlineData("1", "*", 2)]
    [InlineData("", "Lengthy", 1)]
    public async Task A_long_test_runs_only_if_it_is_asked_for(string variable, string method, int total)
    {
        var (output, _) = await ScratchScript.RunAsync(
            $"LONG={variable} dotnet '{typeof(Examples).Assembly.Location}' -noColor -method '{typeof(Examples).FullName}.{method}'"
        );

        Assert.Contains($"Total: {total}, Errors: 0, Failed: 0, Skipped: 0", output, StringComparison.Ordinal);
    }

    public sealed class Examples
    {
        [Fact]
        public void Ordinary() => Assert.DoesNotContain("Category", TestContext.Current.Test!.Traits.Keys);

        [Fact]
        [Trait("Category", "Long")]
        public void Lengthy() => Assert.Contains("Category", TestContext.Current.Test!.Traits.Keys);
    }
}
