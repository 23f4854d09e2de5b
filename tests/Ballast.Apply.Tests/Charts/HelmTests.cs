using Ballast.Apply.Charts;

namespace Ballast.Apply.Tests.Charts;

public sealed class HelmTests
{
    [Theory]
    [InlineData("3.19", false)]
    [InlineData("4.2", false)]
    [InlineData("4.10", true)]
    public void A_Helm_that_is_newer_than_the_tested_ones_gets_a_warning(string version, bool warns) =>
        Assert.Equal(warns, Helm.WarningAbout(Version.Parse(version)) is not null);

    [Theory]
    [InlineData("cannot patch \"a\" with kind Secret: patch: Invalid value: ", "\"{\\\"data\\\":\n\\\"c2VjcmV0\\\"}\"")]
    [InlineData("failed to create typed patch object (a/b; /v1, Kind=Secret): .stringData.pin: expected string, got ", "&value{1234}")]
    public void An_error_does_not_show_the_values_of_a_Secret(string cause, string value)
    {
        Assert.Equal($"{cause}(hidden)", Helm.ErrorIn($"Error: UPGRADE FAILED: {cause}{value}\n"));
        Assert.DoesNotContain(
            "(hidden)",
            Helm.ErrorIn($"Error: {cause.Replace("Secret", "Pod", StringComparison.Ordinal)}{value}"),
            StringComparison.Ordinal
        );
    }
}
