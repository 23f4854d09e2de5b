using System.Security.Cryptography.X509Certificates;
using Ballast.Admin.Certificates;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Pki;
using Ballast.Admin.Tests.Certificates;
using Ballast.Testing;

namespace Ballast.Admin.Tests.Pki;

/// <summary>CAs that Ballast has not made.</summary>
public sealed class ForeignPkiTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly ForeignAuthority _root = new("corporate root");

    private static TimeProvider Time => TimeProvider.System;

    private HostPaths Paths => new(_folder.Path);

    public void Dispose()
    {
        _root.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task One_without_a_key_identifier_signs_and_renews(bool isIntermediate, bool withRoot)
    {
        using var ca = new ForeignAuthority("kubernetes", isIntermediate ? _root : null);
        ca.Write(Paths.Pki("ca"), withRoot ? _root.Pem : "");
        TestHost.Make(_folder.Path, Time);

        Assert.Contains(
            "apiserver",
            await new CertificateRenewal(Paths, Paths, Time).RenewAsync(
                HostCertificate.All,
                onlyDue: false,
                TestContext.Current.CancellationToken
            )
        );

        using var renewed = Certificate("apiserver");
        using var impostor = new ForeignAuthority("kubernetes", isIntermediate ? _root : null);
        Assert.True(CertificateAuthority.HasSigned(File.ReadAllText(Paths.Pki("ca.crt")), renewed));
        Assert.False(CertificateAuthority.HasSigned(impostor.Pem, renewed));
    }

    [Fact]
    public void Its_certificates_stay_valid_beside_its_successor_in_either_order()
    {
        _root.Write(Paths.Pki("ca"));
        TestHost.Make(_folder.Path, Time);
        using var ca = CertificateAuthority.Load(Paths.Pki("ca"));
        var next = ca.Successor(Time);
        File.WriteAllText(Paths.Pki("next.crt"), next.CertificatePem);
        File.WriteAllText(Paths.Pki("next.key"), next.KeyPem);
        using var successor = CertificateAuthority.Load(Paths.Pki("next"));
        using var old = Certificate("apiserver");
        using var reissued = X509Certificate2.CreateFromPem(successor.Reissue(old, Time).CertificatePem);

        foreach (var bundle in new[] { _root.Pem + next.CertificatePem, next.CertificatePem + _root.Pem })
            Assert.True(CertificateAuthority.HasSigned(bundle, old) && CertificateAuthority.HasSigned(bundle, reissued));
    }

    [Fact]
    public void With_an_external_one_what_is_there_is_kept_and_the_controller_manager_does_not_sign()
    {
        MakeExternal();
        var before = File.ReadAllText(Paths.Pki("apiserver.crt"));

        TestHost.Make(_folder.Path, Time);

        Assert.Equal(before, File.ReadAllText(Paths.Pki("apiserver.crt")));
        Assert.False(File.Exists(Paths.Pki("ca.key")));
        var manifests = new ControlPlaneManifests(Paths, "cp1", System.Net.IPAddress.Loopback, "v1");
        Assert.DoesNotContain(manifests.KubeControllerManager("test", "10.96.0.0/12", "10.244.0.0/16").Command, flag =>
            flag.Contains("cluster-signing", StringComparison.Ordinal)
        );
        Assert.Contains("admin.conf", new CertificateRenewal(Paths, Paths, Time).External(HostCertificate.All));
    }

    [Theory]
    [InlineData("pki/apiserver.crt", "a server certificate for CN=kube-apiserver with the names kubernetes, ")]
    [InlineData("pki/etcd/peer.key", "a server and client certificate for CN=control-plane-1")]
    [InlineData("kubelet.conf", "a client certificate for O=system:nodes, CN=system:node:control-plane-1")]
    public void What_is_missing_is_to_be_signed_there_and_nobody_is_told_to_start_a_new_CA(string file, string wanted)
    {
        MakeExternal();
        File.Delete(Path.Combine(Paths.Kubernetes, file));
        var message = Assert.Throws<PkiException>(() => TestHost.Make(_folder.Path, Time)).Message;
        Assert.Contains($"{file} is missing, and the CA is external", message, StringComparison.Ordinal);
        Assert.Contains($"have it issue {wanted}", message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "is not valid for 127.0.9.11")]
    [InlineData(false, "is signed by CN=another, which is not in")]
    public void A_certificate_that_would_not_work_is_refused_at_once(bool isOfTheCa, string problem)
    {
        MakeExternal();
        using var other = new ForeignAuthority("another", _root);
        var (certificate, key) = (isOfTheCa ? _root : other).Issue("kube-apiserver");
        File.WriteAllText(Paths.Pki("apiserver.crt"), certificate);
        File.WriteAllText(Paths.Pki("apiserver.key"), key);
        Assert.Contains(problem, Assert.Throws<PkiException>(() => TestHost.Make(_folder.Path, Time)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_service_account_key_without_its_public_half_is_not_replaced()
    {
        TestHost.Make(_folder.Path, Time);
        var (key, open) = (File.ReadAllText(Paths.Pki("sa.key")), File.ReadAllText(Paths.Pki("sa.pub")));
        File.Delete(Paths.Pki("sa.pub"));
        TestHost.Make(_folder.Path, Time);
        Assert.Equal((key, open), (File.ReadAllText(Paths.Pki("sa.key")), File.ReadAllText(Paths.Pki("sa.pub"))));
    }

    private void MakeExternal()
    {
        _root.Write(Paths.Pki("ca"));
        TestHost.Make(_folder.Path, Time);
        foreach (var authority in HostCertificate.Authorities)
            File.Delete(Paths.Pki(authority + ".key"));
    }

    private X509Certificate2 Certificate(string name) => X509Certificate2.CreateFromPem(File.ReadAllText(Paths.Pki(name + ".crt")));
}
