using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ballast.ComponentBase.Revocations;

namespace Ballast.ComponentBase.Tests.Revocations;

public sealed class RevocationSetTests : IDisposable
{
    private static readonly DateTimeOffset Now = new(2027, 1, 1, 12, 0, 0, TimeSpan.Zero);
    private readonly DirectoryInfo _pki = Directory.CreateTempSubdirectory("ballast-revoked-");

    public void Dispose() => _pki.Delete(recursive: true);

    [Fact]
    public void Another_signature_is_the_same_certificate_and_the_same_serial_is_not()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 one = Sign("dev"),
            again = Sign("dev"),
            other = Sign("ops");
        var set = RevocationSet.Empty.With([Revocation.Of(ClientCertificate.Of(one), Now)]);

        Assert.NotEqual(one.Thumbprint, again.Thumbprint);
        Assert.Equal((true, false), (set.Covers(ClientCertificate.Of(again)), set.Covers(ClientCertificate.Of(other))));
        Assert.Equal("F1", ClientCertificate.Of(one).Serial);

        X509Certificate2 Sign(string user) =>
            new CertificateRequest($"CN={user}", key, HashAlgorithmName.SHA256).Create(
                new("CN=ca"),
                X509SignatureGenerator.CreateForECDsa(key),
                Now,
                Now.AddDays(1),
                [0xf1]
            );
    }

    [Theory]
    [InlineData("dev", -11, true)]
    [InlineData("dev", -9, false)]
    [InlineData("ops", -11, false)]
    public void A_users_revocation_spares_a_backdated_replacement(string user, int notBefore, bool isCovered)
    {
        var set = RevocationSet.Empty.With([Revocation.OfOlder("dev", Now), Revocation.OfOlder("dev", Now.AddDays(-1))]);

        Assert.Equal(isCovered, set.Covers(Certificate(user) with { NotBefore = Now.AddMinutes(notBefore) }));
    }

    [Fact]
    public void It_reaches_all_descendants_and_no_ancestor()
    {
        ClientCertificate[] known =
        [
            Certificate("d", "c"),
            Certificate("c", "x", "b", "d"),
            Certificate("b", "a"),
            Certificate("a"),
            Certificate("x"),
        ];

        Assert.Equal(["b", "c", "d"], RevocationSet.Empty.With([new("b", "b", Now)]).Reaches(known).Select(one => one.Id).Order());
    }

    [Fact]
    public void Writers_of_a_folder_lose_nothing_to_each_other_or_to_a_damaged_file()
    {
        List<string> problems = [];
        var (first, second) = (Folder(), Folder());
        first.Add([new("a", "dev", Now)]);
        second.Add([new("b", "dev", Now), new("a", "dev", Now)]);
        first.Add([new("b", "dev", Now)]);
        Assert.Equal(2, Directory.GetFiles(first.Path).Length);
        File.WriteAllText(Path.Combine(first.Path, "cut.json"), "[{\"id\":");

        Assert.Equal(RevocationSet.Empty.With([new("b", "", default), new("a", "", default)]).Digest, Folder().Read().Digest);
        Assert.Matches(@"ca\.revoked/cut\.json cannot be read", Assert.Single(problems));
        Assert.False(first.Read().Contains("c"));
        File.WriteAllText(Path.Combine(first.Path, "cut.json"), first.FileFor([new("c", "dev", Now)]).Text);
        Assert.True(first.Read().Contains("c"));

        RevocationFolder Folder() => new(Path.Combine(_pki.FullName, "ca.crt"), problems.Add);
    }

    [Fact]
    public void The_stored_form_stays() =>
        Assert.Equal(
            [new("a", "dev", Now) { ValidBefore = Now.AddHours(-1) }],
            RevocationApi.ParseEntries("""[{"id":"a","user":"dev","time":"2027-01-01T12:00:00Z","validBefore":"2027-01-01T11:00:00Z"}]""")
        );

    private static ClientCertificate Certificate(string name, params string[] parents) =>
        new(name, "01", name, [], Now, Now.AddDays(1)) { Parents = parents };
}
