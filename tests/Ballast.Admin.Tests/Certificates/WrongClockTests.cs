using Ballast.Admin.Certificates;
using Ballast.Admin.Hosts;
using Ballast.Admin.Pki;
using Ballast.Admin.Status;
using Ballast.ComponentBase.Revocations;
using Ballast.Testing;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.Admin.Tests.Certificates;

/// <summary>Renewals by a clock that is wrong, and is corrected afterwards.</summary>
public sealed class WrongClockTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2026, 1, 1, 12, 0, 0, TimeSpan.Zero));
    private readonly HostPaths _paths;

    public WrongClockTests() => _paths = TestHost.Make(_folder.Path, _time);

    private IEnumerable<CertificateStatus> Invalid =>
        CertificateStatus.Of("cp1", _paths).Where(c => c.NotBefore > _time.GetUtcNow() || c.NotAfter < _time.GetUtcNow());

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(250)]
    [InlineData(3000)]
    public async Task Certificates_that_are_renewed_by_a_clock_that_is_ahead_are_valid_today(int days)
    {
        Assert.NotEmpty(await RenewAsync(days));

        Assert.Empty(Invalid);
        Assert.Empty(await RenewAsync(0));
    }

    [Fact]
    public async Task Those_that_an_earlier_release_renewed_into_the_future_are_named_and_due()
    {
        Reissue(daysAhead: 250);
        Assert.Contains(CertificateExpiration.Of("cp1", _paths, _paths, _time), c => c.NotValidBefore > _time.GetUtcNow().AddDays(249));
        var status = await StatusReader.ReadHostAsync("cp1", _paths, _time, TestContext.Current.CancellationToken);
        Assert.Contains(status.Problems, problem => problem.StartsWith("certificates on cp1 are not valid yet", StringComparison.Ordinal));

        await RenewAsync(0);

        Assert.Empty(Invalid);
    }

    [Fact]
    public async Task A_clock_that_is_behind_does_not_renew_them_into_the_past()
    {
        _time.Advance(TimeSpan.FromDays(1000));
        Reissue(daysAhead: 0);

        Assert.NotEmpty(await RenewAsync(-500));

        Assert.Empty(Invalid);
    }

    [Theory]
    [InlineData(-10_000, true)]
    [InlineData(-800, false)]
    [InlineData(-360, false)]
    public async Task A_clock_from_before_the_CA_renews_nothing(int days, bool onlyDue)
    {
        var refused = await Assert.ThrowsAsync<PkiException>(() => RenewAsync(days, onlyDue));

        Assert.Contains("check the clock", refused.Message, StringComparison.Ordinal);
        Assert.Empty(Invalid);
    }

    [Fact]
    public async Task A_revocation_of_the_older_ones_does_not_reach_a_renewed_one()
    {
        _time.Advance(TimeSpan.FromDays(10));
        var revocations = new RevocationFolder(_paths.Pki("ca.crt"), Assert.Fail);
        revocations.Add([Revocation.OfOlder("kubernetes-admin", _time.GetUtcNow())]);

        Assert.Equal(["admin.conf"], await RenewAsync(0));

        Assert.Empty(await RenewAsync(0));
    }

    [Fact]
    public async Task Those_that_end_with_their_CA_are_not_renewed_twice_a_day()
    {
        _time.Advance(TimeSpan.FromDays(CertificateAuthority.CaDays - 100));

        Assert.NotEmpty(await RenewAsync(0));

        Assert.Empty(await RenewAsync(0));
    }

    private Task<IReadOnlyList<string>> RenewAsync(int daysAhead, bool onlyDue = true) =>
        new CertificateRenewal(_paths, _paths, Clock(daysAhead)).RenewAsync(
            HostCertificate.All,
            onlyDue,
            TestContext.Current.CancellationToken
        );

    /// <summary>As releases up to 0.12.0 renewed: for a year from that day.</summary>
    private void Reissue(int daysAhead)
    {
        foreach (var certificate in HostCertificate.All.Where(c => c.IsOn(_paths)))
        {
            using var ca = CertificateAuthority.Load(_paths.Pki(certificate.Authority));
            using var current = HostCertificate.Parse(certificate.Read(_paths)!.CertificatePem, certificate.Name);
            certificate.Replace(_paths, ca.Reissue(current, Clock(daysAhead)), _time);
        }
    }

    private WrongClock Clock(int daysAhead) => new(_time) { Ahead = TimeSpan.FromDays(daysAhead) };
}
