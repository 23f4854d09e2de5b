namespace Ballast.Bench.Load.Tests;

public sealed class BenchCommandTests
{
    [Theory]
    [InlineData("--objects", "abc", "abc")]
    [InlineData("--objects", "99999999999", "99999999999")]
    [InlineData("--seconds", "0.5", "0.5")]
    [InlineData("--clients", "0", "--clients must be at least 1")]
    [InlineData("--only", "", "--only is empty")]
    [InlineData("--only", "crds-memory", "that is measured by --only crds")]
    [InlineData("--only", "get,cerate", "--only cerate: no such work")]
    public void A_wrong_value_is_named(string flag, string value, string message) =>
        Assert.Contains(message, Assert.Single(BenchCommand.Create().Parse([flag, value]).Errors).Message, StringComparison.Ordinal);

    [Fact]
    public void No_flag_is_needed() => Assert.Empty(BenchCommand.Create().Parse([]).Errors);
}
