using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Ballast.Kubelet.Certificates;

/// <summary>The serving certificate that the cluster has signed, with its key: <c>pki/kubelet-server-current.pem</c>.</summary>
internal sealed class ServingCertificateStore
{
    private readonly string _file;
    private readonly ILogger _logger;
    private string? _loaded;

    public ServingCertificateStore(string rootFolder, ILogger logger)
    {
        _file = Path.Combine(rootFolder, "pki", "kubelet-server-current.pem");
        _logger = logger;
        Load();
    }

    public string LastRotationFile => Path.Combine(Path.GetDirectoryName(_file)!, "kubelet-server-rotation.pem");

    /// <summary>Null until one is signed. It outlasts its file, until there is another.</summary>
    public X509Certificate2? Active { get; private set; }

    /// <summary>Follows the file, which a rotation of the CAs replaces or deletes. Null if it is missing or damaged.</summary>
    public X509Certificate2? Load()
    {
        try
        {
            if (File.ReadAllText(_file) is var text && text != _loaded)
            {
                Active = X509Certificate2.CreateFromPem(text, text);
                _loaded = text;
            }
            return Active;
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            _logger.LogWarning("Requesting another serving certificate, because {File} is damaged: {Error}", _file, e.Message);
            return null;
        }
    }

    public void Save(string certificatePem, string keyPem)
    {
        var pair = X509Certificate2.CreateFromPem(certificatePem, keyPem);
        Directory.CreateDirectory(Path.GetDirectoryName(_file)!, (UnixFileMode)0b111_000_000);
        ClientCertificateStore.Write(_file, certificatePem + keyPem);
        Active = pair;
    }
}
