using System.Net;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Ballast.ApiServer.Tests.Configuration;
using Ballast.ComponentBase.Health;
using Ballast.ComponentBase.ServiceAccounts;
using Ballast.Testing;
using Ballast.Testing.ApiServer;

namespace Ballast.ApiServer.Tests.Server;

public sealed class OutdatedKeyCheckTests(ApiServerFixture fixture)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("a;a;", "a;a,b;", false)] // the three stages of a rotation
    [InlineData("a;a,b;", "b;b,a;a", false)]
    [InlineData("b;b,a;a", "b;b;a", false)]
    [InlineData("a;a;", "b;b;", false)]
    [InlineData("b;b;a", "a;a;", false)]
    [InlineData("a;a;", "b;b,a;a", true)]
    [InlineData("a;a,b;", "b;b;a", true)]
    [InlineData("a;a;", "c;c;a,b", true)]
    public void Only_a_missed_stage_of_a_rotation_is_evidence(string own, string other, bool isOlder)
    {
        Assert.Equal(isOlder, Keys(own.Split(';')).IsOlderThan(Keys(other.Split(';'))));

        static TokenKeySet Keys(string[] parts) => new(parts[0], parts[1].Split(','), parts[2].Split(','));
    }

    [Fact]
    public async Task A_server_with_a_replaced_key_serves_only_while_it_is_the_last()
    {
        await using var old = await TestApiServer.StartAsync(fixture.Etcd, o =>
            o with
            {
                EtcdPrefix = "/rotated",
                AdvertiseAddress = IPAddress.Parse("127.0.0.8"),
            }
        );
        var id = JsonNode.Parse(await old.Admin.GetStringAsync("/debug/keys", Cancel))!["serviceAccounts"]!["writes"];
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var file = new TemporaryFile(TokenKey.Replacing(key.ExportECPrivateKeyPem(), [$"{id}"]));

        await using var current = await TestApiServer.StartAsync(fixture.Etcd, o =>
            o with
            {
                EtcdPrefix = "/rotated",
                ServiceAccountSigningKeyFile = file.Path,
                ServiceAccountKeyFiles = [],
            }
        );
        await BecomesAsync(isInService: false);
        await current.Server.StopAsync();
        await BecomesAsync(isInService: true);

        Assert.True(StoreRevision.In(await old.Admin.GetAsync("/readyz", Cancel))?.Revision > 1);
        Assert.Null(StoreRevision.In(await old.ClientFor(null).GetAsync("/readyz", Cancel)));

        Task BecomesAsync(bool isInService) =>
            Eventually.TrueAsync(async () =>
                (await old.Admin.GetAsync("/readyz", Cancel)).IsSuccessStatusCode == isInService
                && (await old.Admin.GetStringAsync("/api/v1/endpoints", Cancel)).Contains("127.0.0.8", StringComparison.Ordinal)
                    == isInService
            );
    }
}
