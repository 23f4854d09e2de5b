using Ballast.ApiServer.Groups;
using Ballast.ComponentBase.Commands;

namespace Ballast.ApiServer.Tests.Groups;

public sealed class OptionalApisTests
{
    [Theory]
    [InlineData("api/ga=true,batch/v2alpha1=false", "")]
    [InlineData("storagemigration.k8s.io/v1beta1", "storageversionmigrations")]
    [InlineData("api/beta=false,api/all=true", "storageversions")]
    [InlineData("certificates.k8s.io/v1beta1/podcertificaterequests=false,certificates.k8s.io/v1beta1=true", "clustertrustbundles")]
    public void The_narrowest_setting_wins(string flag, string served) => Assert.Equal(served, Select(flag));

    [Theory]
    [InlineData("apps/v1=false", "apps/v1 cannot be switched off")]
    [InlineData("scheduling.k8s.io/v1alpha2=true", "is not available; choose from certificates.k8s.io/v1beta1, ")]
    [InlineData("api/all=yes", "is not like GROUP/VERSION=true")]
    public void What_cannot_be_done_is_refused(string flag, string why) =>
        Assert.Contains(why, Assert.Throws<UsageException>(() => Select(flag)).Message, StringComparison.Ordinal);

    private static string Select(string flag) =>
        string.Join(' ', OptionalApis.Select(flag.Split(','), TimeProvider.System).Select(r => r.Resource));
}
