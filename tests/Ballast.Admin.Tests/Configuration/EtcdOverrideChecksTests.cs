using Ballast.Admin.Configuration;
using Ballast.Admin.Upgrades;

namespace Ballast.Admin.Tests.Configuration;

public sealed class EtcdOverrideChecksTests
{
    private const string Leases = "/events#https://e,coordination.k8s.io/leases#";

    [Theory]
    [InlineData("", Leases + "https://a")]
    [InlineData(Leases + "https://a", "")]
    [InlineData(Leases + "https://a;https://b", Leases + "https://c;https://d")]
    public void An_upgrade_does_not_move_Leases(string before, string after) =>
        Assert.Throws<ClusterException>(() => new ConfigurationChange(With(after), []).On(With(before)));

    [Theory]
    [InlineData("", "/events#https://a")]
    [InlineData("mistyped#https://a", "/events#https://a")]
    [InlineData(Leases + "https://a;https://b", Leases + "https://b;https://c")]
    public void An_upgrade_moves_Events_and_replaces_members(string before, string after) =>
        Assert.True(new ConfigurationChange(With(after), []).Changes(With(before)));

    [Theory]
    [InlineData("/leases#https://a", "must be /events or")]
    [InlineData("/events#https://a,https://b", "is not like")]
    public void A_mistyped_value_is_refused_by_an_upgrade(string value, string message)
    {
        var refusal = Assert.Throws<ClusterException>(() => new ConfigurationChange(With(value), []).On(With("")));
        Assert.Contains(message, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_CA_that_other_members_trust_is_not_replaced()
    {
        EtcdOverrideChecks.RefuseNewEtcdCa(With(""));
        Assert.Throws<ClusterException>(() => EtcdOverrideChecks.RefuseNewEtcdCa(With("/events#https://a")));
    }

    private static ClusterConfiguration With(string overrides) =>
        new() { ApiServerArguments = [KeyValuePair.Create("etcd-servers-overrides", overrides)] };
}
