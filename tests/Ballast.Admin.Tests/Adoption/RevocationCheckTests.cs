using Ballast.Admin.Adoption;
using Ballast.ComponentBase.Revocations;

namespace Ballast.Admin.Tests.Adoption;

public sealed class RevocationCheckTests
{
    [Fact]
    public void A_host_goes_back_with_a_warning_that_names_who_gets_access_again()
    {
        using var host = new KubeadmFolder();
        var notes = new AdoptionNotes([]);
        RevocationCheck.ToKubeadm(host.Paths, notes);
        Assert.Empty(notes.Findings);
        new RevocationFolder(host.Paths.Pki("ca.crt"), Assert.Fail).Add([Revocation.OfOlder("deployer", DateTimeOffset.UtcNow)]);

        RevocationCheck.ToKubeadm(host.Paths, notes);

        var finding = Assert.Single(notes.Findings);
        Assert.False(finding.IsError);
        Assert.Contains("revoked certificates of deployer,", finding.Sentence, StringComparison.Ordinal);
    }
}
