using Ballast.ApiServer.Groups;
using Ballast.ComponentBase;
using Ballast.Testing;

namespace Ballast.ApiServer.Tests.Groups;

public sealed class OptionalApisTests
{
    [Theory]
    [InlineData("api/ga=true,batch/v2alpha1=false", "")]
    [InlineData("storagemigration.k8s.io/v1beta1", "storageversionmigrations")]
    [InlineData("api/beta=false,api/all=true", "storageversions")]
    [InlineData("certificates.k8s.io/v1beta1/podcertificaterequests=false,certificates.k8s.io/v1beta1=true", "clustertrustbundles")]
    public void The_narrowest_setting_wins(string flag, string served) => Assert.Equal(served, Select(flag).Served);

    [Theory]
    [InlineData("apps/v1=false", "apps/v1 cannot be switched off")]
    [InlineData("scheduling.k8s.io/v1alpha2=true", "is not served; the optional APIs are certificates.k8s.io/v1beta1, ")]
    [InlineData("api/all=yes", "is not like GROUP/VERSION=true")]
    public void What_cannot_be_done_gets_a_warning_and_the_rest_is_done(string flag, string why)
    {
        var (served, warnings) = Select(flag + ",storagemigration.k8s.io/v1beta1");
        Assert.Equal("storageversionmigrations", served);
        Assert.Contains(why, Assert.Single(warnings), StringComparison.Ordinal);
    }

    private static (string Served, string[] Warnings) Select(string flag)
    {
        using var log = new RecordedLog();
        return (
            string.Join(
                ' ',
                OptionalApis.Select(flag.Split(','), KubernetesVersion.Unstated, TimeProvider.System, log).Select(r => r.Resource)
            ),
            [.. log.Lines]
        );
    }
}
