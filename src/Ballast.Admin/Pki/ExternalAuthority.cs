using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ballast.Admin.Hosts;

namespace Ballast.Admin.Pki;

/// <summary>
/// A CA whose certificate is on the host, but not its key. As with kubeadm, all that it signs must have been put there, and is checked
/// instead of created.
/// </summary>
internal sealed class ExternalAuthority
{
    private readonly string _path;
    private readonly TimeProvider _time;

    private ExternalAuthority(string path, TimeProvider time) => (_path, _time) = (path, time);

    /// <summary>Null if the host has its key, or has neither file.</summary>
    /// <param name="name">Below <c>pki</c>: <c>etcd/ca</c>.</param>
    public static ExternalAuthority? Find(HostPaths paths, string name, TimeProvider time) =>
        IsAt(paths.Pki(name)) ? new(paths.Pki(name), time) : null;

    /// <summary>What lets the controller manager sign certificate requests; nothing without the key.</summary>
    public static IEnumerable<string> SigningFlagsOn(HostPaths paths) =>
        IsAt(paths.Pki("ca"))
            ? []
            : [$"--cluster-signing-cert-file={paths.Pki("ca.crt")}", $"--cluster-signing-key-file={paths.Pki("ca.key")}"];

    /// <param name="path">Without an extension.</param>
    /// <param name="spec">What Ballast would have issued.</param>
    /// <exception cref="PkiException">It is missing, or of no use; says what to have signed.</exception>
    public void CheckPair(string path, CertificateSpec spec)
    {
        RequireFile(path + ".crt", spec);
        RequireFile(path + ".key", spec);
        Check(path + ".crt", KeyPairFiles.Read(path), spec);
    }

    /// <param name="pair">Its credentials; null if they are not a certificate.</param>
    /// <param name="spec">What Ballast would have issued.</param>
    /// <exception cref="PkiException">It is missing, or of no use; says what to have signed.</exception>
    public void CheckKubeconfig(string path, KeyPair? pair, CertificateSpec spec)
    {
        RequireFile(path, spec);
        if (pair is not null)
            Check(path, pair, spec);
    }

    private static bool IsAt(string path) => File.Exists(path + ".crt") && !File.Exists(path + ".key");

    private static string Describe(CertificateSpec spec)
    {
        var use =
            spec.Server && spec.Client ? "server and client"
            : spec.Server ? "server"
            : "client";
        var names = spec.DnsNames.Concat(spec.Addresses.Select(a => a.ToString())).Distinct().ToList();
        return $"a {use} certificate for {string.Concat(spec.Organizations.Select(o => $"O={o}, "))}CN={spec.CommonName}"
            + (names.Count == 0 ? "" : $" with the names {string.Join(", ", names)}");
    }

    private void RequireFile(string file, CertificateSpec spec)
    {
        if (!File.Exists(file))
            throw Refusal($"{file} is missing", spec);
    }

    private void Check(string file, KeyPair pair, CertificateSpec spec)
    {
        try
        {
            using var certificate = X509Certificate2.CreateFromPem(pair.CertificatePem, pair.KeyPem);
            if (!CertificateAuthority.HasSigned(File.ReadAllText(_path + ".crt"), certificate))
                throw Refusal($"{file} is signed by {certificate.Issuer}, which is not in {_path}.crt", spec);
            if (certificate.NotAfter.ToUniversalTime() <= _time.GetUtcNow())
                throw Refusal($"{file} expired on {certificate.NotAfter.ToUniversalTime():u}", spec);
            if (spec.ServedAt is { } address && !certificate.MatchesHostname(address.ToString()))
                throw Refusal($"{file} is not valid for {address}", spec);
        }
        catch (Exception damaged) when (damaged is CryptographicException or ArgumentException)
        {
            throw new PkiException($"{file}, its key or {_path}.crt cannot be used: {damaged.Message}");
        }
    }

    private PkiException Refusal(string problem, CertificateSpec spec) =>
        new($"{problem}, and the CA is external ({_path}.key is not here): have it issue {Describe(spec)}; or put its key back");
}
