using Ballast.ApiServer.Revocations;
using Ballast.ApiServer.Storage;
using Ballast.ApiServer.Tests.Storage;
using Ballast.ComponentBase.Revocations;
using Ballast.ComponentBase.Waiting;
using Microsoft.Extensions.Time.Testing;
using static Ballast.ApiServer.Revocations.CertificateRecords;
using static Ballast.ApiServer.Tests.Storage.StorageTesting;

namespace Ballast.ApiServer.Tests.Revocations;

public sealed class ExpiredCertificatesTests(EmbeddedFixture etcd) : IClassFixture<EmbeddedFixture>
{
    private static readonly DateTimeOffset Start = DateTimeOffset.UnixEpoch;

    private readonly EtcdObjectStore _store = NewEtcdStore(etcd.Client, NewPrefix());

    [Theory]
    [InlineData("admin")]
    [InlineData("day-20")]
    public async Task A_chain_of_renewals_is_cut_short_and_a_revocation_still_reaches_its_end(string revoked)
    {
        List<ClientCertificate> chain = [new("admin", "1", "admin", [], Start, Start)];
        for (var day = 1; day <= 30; day++)
            chain.Add(new($"day-{day}", "1", "node", [], Start, Start.AddDays(day)) { Parents = [chain[^1].Id] });
        foreach (var certificate in chain)
            await _store.CreateAsync(Known + certificate.Id, Encode(certificate.Id, certificate), null, Cancel);

        var time = new FakeTimeProvider();
        var ages = new ObservedAges<string>(time);
        // A clock that is far ahead for a while deletes nothing.
        await new ExpiredCertificates(_store, chain).DeleteAsync(Start.AddDays(250), ages, Cancel);
        Assert.Equal(chain.Count, (await _store.ListAsync(new(""), Cancel)).Objects.Count);
        time.Advance(TimeSpan.FromDays(7));
        await new ExpiredCertificates(_store, chain).DeleteAsync(Start.AddDays(30), ages, Cancel);
        // Another server, which has seen none of that.
        await new ExpiredCertificates(_store, chain).DeleteAsync(Start.AddDays(30), ages, Cancel);

        var left = (await _store.ListAsync(new(""), Cancel)).Objects.Select(Decode<ClientCertificate>).ToList();
        Assert.Equal(["admin", "day-30"], left.Select(certificate => certificate.Id));
        Assert.Equal(1 + ExpiredCertificates.Predecessors, left[1].Parents.Count);
        Assert.Contains(left[1], RevocationSet.Empty.With([Revocation.Of(chain.Single(c => c.Id == revoked), Start)]).Reaches(left));
    }
}
