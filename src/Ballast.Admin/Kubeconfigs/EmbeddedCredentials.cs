using Ballast.Admin.Pki;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Kubeconfigs;

/// <summary>
/// The credentials embedded in a single-cluster, single-user kubeconfig: CA bundle, client certificate and key. When they are replaced,
/// the rest of the file stays. A certificate and key referenced by path, as with kubelet rotation, are embedded when replaced.
/// </summary>
public sealed class EmbeddedCredentials
{
    private readonly KubeconfigDocument _kubeconfig;

    private EmbeddedCredentials(KubeconfigDocument kubeconfig, string caPem, KeyPair pair)
    {
        _kubeconfig = kubeconfig;
        CaPem = caPem;
        Pair = pair;
    }

    public string CaPem { get; }

    public KeyPair Pair { get; }

    /// <summary>Null if the file embeds no CA, or holds no client certificate.</summary>
    /// <exception cref="PkiException">It is not a kubeconfig of one cluster and one user.</exception>
    public static EmbeddedCredentials? Read(string path)
    {
        var file = ConfigurationFile.Parse(ConfigurationFile.ReadText(path), path);
        var kubeconfig = new KubeconfigDocument(file);
        var cluster = Only(kubeconfig, "cluster");
        var user = Only(kubeconfig, "user");
        var ca = cluster["certificate-authority-data"].Text() is null ? null : kubeconfig.Pem(cluster, "certificate-authority");
        var (certificate, key) = ca is null ? default : (kubeconfig.Pem(user, "client-certificate"), kubeconfig.Pem(user, "client-key"));
        file.Check(problems => new PkiException(problems));
        return ca is null || certificate is null || key is null
            ? null
            : new(kubeconfig, ca, new(Blocks(certificate, "CERTIFICATE", "client-certificate"), Blocks(key, "PRIVATE KEY", "client-key")));

        // One file may hold both the certificate and the key.
        string Blocks(string pem, string label, string field) =>
            user[field + "-data"].Text() is null ? string.Concat(PemText.Blocks(pem, label)) : pem;
    }

    /// <summary>Replaces all three in one write.</summary>
    public void Write(string caPem, KeyPair pair)
    {
        _kubeconfig.Embed(Only(_kubeconfig, "cluster"), "certificate-authority", caPem);
        _kubeconfig.Embed(Only(_kubeconfig, "user"), "client-certificate", pair.CertificatePem);
        _kubeconfig.Embed(Only(_kubeconfig, "user"), "client-key", pair.KeyPem);
        AtomicFile.Write(_kubeconfig.Root.File.Name, _kubeconfig.Render(), AtomicFile.Secret);
    }

    private static ConfigurationField Only(KubeconfigDocument kubeconfig, string what)
    {
        if (kubeconfig.Entries(what).ToList() is [{ Fields: { IsSet: true } only }])
            return only;
        kubeconfig.Root[what + "s"].Refuse("must have one entry: this is not a kubeconfig of one cluster and one user");
        return kubeconfig.Root.File.Absent();
    }
}
