using System.Net;
using System.Security.Cryptography.X509Certificates;
using Ballast.ApiServer.Server;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Serving;
using Ballast.Testing.ApiServer;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.ApiServer.Tests.Server;

public sealed class CertDirectoryTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("ballast-cert-dir-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_missing_pair_is_made_once()
    {
        var made = Served($"{_folder}/new");

        Assert.Equal(made.Thumbprint, Served($"{_folder}/new").Thumbprint);
        Assert.Null(PrivateFile.Problem($"{_folder}/new/apiserver.key"));
        Assert.All(["localhost", "kubernetes.default.svc", "10.96.0.1", "192.0.2.1"], name => Assert.True(made.MatchesHostname(name)));
    }

    [Fact]
    public void The_folders_pair_is_served_unless_the_flags_name_one()
    {
        using var pki = new TestPki(_folder);
        Assert.Equal("CN=kube-apiserver", Served(_folder).Subject);
        Assert.Contains("system:node:test", Served(_folder, pki.PathOf("kubelet.crt"), pki.PathOf("kubelet.key")).Subject);
    }

    [Fact]
    public void Half_a_pair_is_refused()
    {
        File.WriteAllText($"{_folder}/apiserver.key", "");
        Assert.StartsWith($"--cert-dir: {_folder}/apiserver.crt is missing", Assert.Throws<UsageException>(() => Served(_folder)).Message);
    }

    [Fact]
    public void A_folder_that_cannot_be_made_does_not_stop_the_server()
    {
        File.WriteAllText($"{_folder}/file", "");
        Assert.True(Served($"{_folder}/file/certificates").HasPrivateKey);
    }

    private static X509Certificate2 Served(string folder, string certificate = "", string key = "") =>
        ServingCertificate.For(
            new()
            {
                EtcdServers = [],
                AdvertiseAddress = IPAddress.Parse("192.0.2.1"),
                CertDirectory = folder,
                TlsCertFile = certificate,
                TlsPrivateKeyFile = key,
            },
            new(NullLoggerFactory.Instance, TimeProvider.System)
        )();
}
