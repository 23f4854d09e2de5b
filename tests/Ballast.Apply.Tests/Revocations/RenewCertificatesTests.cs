using Ballast.Admin.Certificates;
using Ballast.Admin.Tests.Certificates;
using Ballast.Apply.Agent;
using Ballast.Apply.Revocations;
using Ballast.ComponentBase.Revocations;
using Ballast.Testing;

namespace Ballast.Apply.Tests.Revocations;

public sealed class RenewCertificatesTests
{
    /// <summary>The hosts get their new certificates before they learn of the revocation.</summary>
    [Fact]
    public async Task The_revocation_of_a_users_older_certificates_spares_the_replacement()
    {
        using var folder = new TemporaryFolder();
        var paths = TestHost.Make(folder.Path, new WrongClock(TimeProvider.System) { Ahead = TimeSpan.FromDays(-100) });
        var old = Admin();
        var revoked = RevocationSet.Empty.With([Revocation.OfOlder(old.Certificate.User, DateTimeOffset.UtcNow)]);
        var agent = new HostAgent(paths, "ballast", new NoSteps(), TimeProvider.System);

        await new RenewCertificates([old], paths.Root).AnswerAsync(agent, TestContext.Current.CancellationToken);

        Assert.True(revoked.Covers(old.Certificate));
        Assert.False(revoked.Covers(Admin().Certificate));

        HeldCertificate Admin() => HeldCertificate.On("cp1", paths, paths).Single(held => held.Name == "admin.conf");
    }
}
