using Ballast.Admin.Configuration;
using Ballast.ComponentBase.Configuration;

namespace Ballast.Admin.Tests.Configuration;

public sealed class ObjectCheckTests
{
    [Theory]
    [InlineData("condition: ! status.degraded", "condition")]
    [InlineData("condition: !status.degraded", "condition")]
    [InlineData("condition: status.ready\n  selector: ! scratch", "selector")]
    public void A_negation_that_YAML_would_drop_is_refused(string fields, string field) =>
        Assert.Matches(
            $@"^cluster.yaml, line \d: healthChecks\[0\].{field}: begins with !.* quotes$",
            Assert.Throws<ClusterException>(() => Read(fields)).Message
        );

    [Fact]
    public void A_quoted_negation_is_kept() => Assert.Equal("!status.degraded", Read("condition: '!status.degraded'").Condition);

    private static ObjectCheck Read(string fields)
    {
        var text = $"hosts: [{{address: 10.0.0.11, role: control-plane}}]\nhealthChecks:\n- apiVersion: v1\n  kind: Pod\n  {fields}\n";
        return ClusterFile.Read(ConfigurationFile.Parse(text, "cluster.yaml"), "/", ClusterFileUse.Machines).HealthChecks.Single();
    }
}
