using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Ballast.Client;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Linux;

namespace Ballast.Kubelet.Certificates;

/// <summary>
/// The kubelet's client certificate: the one that its kubeconfig holds, and once it has been rotated,
/// <c>pki/kubelet-client-current.pem</c> below the kubelet's folder, a link to the newest file of certificate and key. The kubeconfig
/// then names that link; its client follows both.
/// </summary>
internal sealed class ClientCertificateStore(string kubeconfigPath, string rootFolder, TimeProvider time)
{
    private const UnixFileMode Secret = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly string _folder = Path.Combine(rootFolder, "pki");

    private string Link => Path.Combine(_folder, "kubelet-client-current.pem");

    public string LastRotationFile => Path.Combine(_folder, "kubelet-client-rotation.pem");

    /// <summary>The certificate as the files hold it now, with its key; null if the kubeconfig has none.</summary>
    public X509Certificate2? Current()
    {
        var config = KubeconfigReader.Load(kubeconfigPath);
        return TextOf(config.ClientCertificateData, config.ClientCertificateFilePath) is { } certificate
            ? X509Certificate2.CreateFromPem(certificate, TextOf(config.ClientCertificateKeyData, config.ClientKeyFilePath))
            : null;

        static string? TextOf(string? data, string? file) =>
            !string.IsNullOrEmpty(data) ? Encoding.UTF8.GetString(Convert.FromBase64String(data))
            : !string.IsNullOrEmpty(file) ? File.ReadAllText(file)
            : null;
    }

    /// <summary>Activates a pair. A crash leaves either the old or the new one in use.</summary>
    public void Save(string certificatePem, string keyPem)
    {
        SavePair(certificatePem, keyPem);
        NameInKubeconfig();
    }

    /// <returns>The path that a kubeconfig names for both.</returns>
    public string SavePair(string certificatePem, string keyPem)
    {
        Directory.CreateDirectory(_folder, Secret | UnixFileMode.UserExecute);
        var name = $"kubelet-client-{time.GetUtcNow().ToString("yyyy-MM-dd-HH-mm-ss", CultureInfo.InvariantCulture)}.pem";
        Write(Path.Combine(_folder, name), certificatePem + keyPem);
        var draft = Link + ".draft";
        File.Delete(draft);
        File.CreateSymbolicLink(draft, name);
        File.Move(draft, Link, overwrite: true);
        FolderSync.After(Link);
        return Link;
    }

    private void NameInKubeconfig()
    {
        var file = ConfigurationFile.Read(kubeconfigPath);
        var kubeconfig = new KubeconfigDocument(file);
        var user = kubeconfig.CurrentUser;
        var before = kubeconfig.Root.Value?.ToJsonString();
        if (!user.IsSet)
            user.Refuse("the current context has no user whose certificate could be replaced");
        file.Check(problems => new IOException(problems));
        kubeconfig.Link(user, "client-certificate", Link);
        kubeconfig.Link(user, "client-key", Link);
        if (kubeconfig.Root.Value!.ToJsonString() != before)
            Write(kubeconfigPath, kubeconfig.Render());
    }

    /// <summary>Replaces a file that holds a key, whole or not at all.</summary>
    public static void Write(string path, string text) => AtomicFile.Write(path, text, AtomicFile.Secret);
}
