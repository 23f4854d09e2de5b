using System.Diagnostics;
using System.Formats.Tar;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Ballast.ComponentBase.Processes;
using Ballast.ComponentBase.Serving;
using Ballast.Kubelet.Containerd;
using Ballast.Kubelet.Nodes;
using Ballast.Testing;
using Org.BouncyCastle.Crypto.Generators;

namespace Ballast.Kubelet.Tests.Containerd;

/// <summary>The real registry, on loopback. Its one image, <c>team/app:1</c>, is like no other registry's.</summary>
internal sealed class DockerRegistry : IAsyncDisposable
{
    public const string Program = "/usr/bin/docker-registry";
    public const string User = "reader";
    public const string Password = "open: sesame";

    private readonly TempFolder _folder = new();
    private Process? _process;

    /// <summary><c>127.0.0.1:PORT</c>.</summary>
    public string Host { get; } = FreeAddress();

    /// <summary>Its certificate, which nobody trusts.</summary>
    public string Certificate => _folder["tls.crt"];

    public static string FreeAddress() => $"127.0.0.1:{TestPort.Reserve()}";

    public async Task StartAsync(bool withTls = false, bool withPassword = false)
    {
        await StoreImageAsync();
        using var certificate = SelfSignedCertificate.Create("registry", IPAddress.Loopback, TimeProvider.System);
        using var key = (AsymmetricAlgorithm?)certificate.GetECDsaPrivateKey() ?? certificate.GetRSAPrivateKey()!;
        await File.WriteAllTextAsync(Certificate, certificate.ExportCertificatePem());
        await File.WriteAllTextAsync(_folder["tls.key"], key.ExportPkcs8PrivateKeyPem());
        await File.WriteAllTextAsync(_folder["users"], $"{User}:{OpenBsdBCrypt.Generate(Password.ToCharArray(), new byte[16], 4)}\n");
        await File.WriteAllTextAsync(
            _folder["config.yml"],
            $$$"""
            version: 0.1
            storage: {filesystem: {rootdirectory: {{{_folder.Path}}} }}
            {{{(withPassword ? $"auth: {{htpasswd: {{realm: test, path: {_folder["users"]} }}}}" : "")}}}
            http:
              addr: {{{Host}}}
              {{{(withTls ? $"tls: {{certificate: {Certificate}, key: {_folder["tls.key"]} }}" : "")}}}
            """
        );
        _process = new ProcessSpec("sh", "-c", """exec "$0" serve "$1/config.yml" >"$1/log" 2>&1""", Program, _folder.Path).Start();
        await Eventually.TrueAsync(Listens, "the registry's start");
    }

    public async ValueTask DisposeAsync()
    {
        using (_folder)
        using (_process)
        {
            _process?.Kill();
            await (_process?.WaitForExitAsync() ?? Task.CompletedTask);
        }
    }

    private bool Listens()
    {
        try
        {
            using var client = new TcpClient();
            client.Connect(IPEndPoint.Parse(Host));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    /// <summary>Writes what a push would.</summary>
    private async Task StoreImageAsync()
    {
        using var archive = new MemoryStream();
        TarEntry[] files = [ImageArchive.File("a", Guid.NewGuid().ToByteArray())];
        await ImageArchive.WriteAsync(archive, "app:1", new(Machine.Architecture, [], []), files, CancellationToken.None);
        archive.Position = 0;
        await TarFile.ExtractToDirectoryAsync(archive, _folder.Path, overwriteFiles: true);
        var manifest = (string)JsonNode.Parse(await File.ReadAllTextAsync(_folder["index.json"]))!["manifests"]![0]!["digest"]!;
        foreach (var blob in Directory.GetFiles(_folder["blobs/sha256"]))
        {
            var hash = Path.GetFileName(blob);
            File.Move(blob, Place($"blobs/sha256/{hash[..2]}/{hash}/data"));
            Link($"{(manifest == "sha256:" + hash ? "_manifests/revisions" : "_layers")}/sha256/{hash}", "sha256:" + hash);
        }
        Link("_manifests/tags/1/current", manifest);

        void Link(string folder, string digest) => File.WriteAllText(Place($"repositories/team/app/{folder}/link"), digest);
    }

    private string Place(string file)
    {
        var path = _folder[$"docker/registry/v2/{file}"];
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        return path;
    }
}
