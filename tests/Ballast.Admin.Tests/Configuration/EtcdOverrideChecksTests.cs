using Ballast.Admin.Configuration;
using Ballast.Admin.Upgrades;

namespace Ballast.Admin.Tests.Configuration;

public sealed class EtcdOverrideChecksTests
{
    private const string Leases = "/events#e,coordination.k8s.io/leases#";

    [Theory]
    [InlineData("", Leases + "a")]
    [InlineData(Leases + "a", "")]
    [InlineData(Leases + "a;b", Leases + "c;d")]
    public void An_upgrade_does_not_move_Leases(string before, string after) =>
        Assert.Throws<ClusterException>(() => new ConfigurationChange(With(after), []).On(With(before)));

    [Theory]
    [InlineData("", "/events#a")]
    [InlineData(Leases + "a;b", Leases + "b;c")]
    public void An_upgrade_moves_Events_and_replaces_members(string before, string after) =>
        Assert.True(new ConfigurationChange(With(after), []).Changes(With(before)));

    [Fact]
    public void The_CA_that_other_members_trust_is_not_replaced()
    {
        EtcdOverrideChecks.RefuseNewEtcdCa(With(""));
        Assert.Throws<ClusterException>(() => EtcdOverrideChecks.RefuseNewEtcdCa(With("/events#a")));
    }

    private static ClusterConfiguration With(string overrides) =>
        new() { ApiServerArguments = [KeyValuePair.Create("etcd-servers-overrides", overrides)] };
}
