using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ballast.Admin.Certificates;
using Ballast.Admin.Configuration;
using Ballast.Admin.Files;
using Ballast.Admin.Hosts;
using Ballast.Admin.Pki;
using Ballast.Admin.Setup;
using Ballast.Admin.Setup.Rendering;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Drift;

/// <summary>Compares a rendered certificate with the host's, and issues it anew. Its server reloads it without a restart.</summary>
/// <param name="stored">The configuration so far. Only names from there are removed: clients may rely on any other.</param>
internal sealed class CertificateDifference(RenderedCertificate rendered, HostSpec wanted, ClusterConfiguration stored, TimeProvider time)
{
    private readonly HostCertificate _certificate = HostCertificate.All.Single(known => known.Name == rendered.Name);
    private readonly HostPaths _paths = wanted.Host.Paths;
    private readonly HostFiles _files = new(wanted.Cluster, wanted.Host, time);

    private string[] Files => _certificate.IsKubeconfig ? [_paths.Kubeconfig(_certificate.File)] : PairOf(_certificate.File);

    private bool IsMissing =>
        Files.Any(file =>
            !File.Exists(file)
            || FileChecks.IsMissing(file)
            || (!_certificate.IsKubeconfig && !PemEncoding.TryFind(File.ReadAllText(file), out _))
        );

    /// <summary>Null if there is none.</summary>
    public HostChange? Find()
    {
        // Our own links are relative. This one may lead to a disk that is not mounted yet.
        if (
            Files.FirstOrDefault(file =>
                Path.IsPathRooted(new FileInfo(file).LinkTarget) && !File.ResolveLinkTarget(file, returnFinalTarget: true)!.Exists
            ) is
            { } link
        )
            return new(ChangeKind.Held, $"{link} is a link that leads nowhere: mend it, or delete it to get a new certificate", link);
        var (more, surplus) = IsMissing ? ([], []) : Names();
        if (!IsMissing && more.Count + surplus.Count == 0)
            return null;
        var text = $"issue {Files[0]}{string.Concat(more.Select(name => $" +{name}").Concat(surplus.Select(name => $" -{name}")))}";
        return PairOf(_certificate.Authority).FirstOrDefault(FileChecks.IsMissing) is { } absent
            ? new(ChangeKind.Blocked, $"it lacks {absent}, so your CA has to {text}", _certificate.Name)
            : new(ChangeKind.Certificate, text, _certificate.Name);
    }

    /// <summary>The caller holds the lock of the host's certificates.</summary>
    public void Issue()
    {
        if (IsMissing)
        {
            Array.ForEach(Files, AtomicFile.Delete);
            _files.Issue(_certificate.File);
            return;
        }
        var (more, surplus) = Names();
        using var current = Read();
        using var ca = CertificateAuthority.Load(_paths.Pki(_certificate.Authority));
        _certificate.Replace(_paths, ca.Reissue(current, time, more, surplus), time);
    }

    private static string Canonical(string name) => IPAddress.TryParse(name, out var address) ? $"{address}" : name.ToLowerInvariant();

    private (List<string> More, List<string> Surplus) Names()
    {
        var before = stored.SansOf(_certificate.Name);
        if (rendered.Names.Count + before.Count == 0)
            return ([], []);
        using var current = Read();
        var present = current
            .Extensions.OfType<X509SubjectAlternativeNameExtension>()
            .SelectMany(names => names.EnumerateDnsNames().Concat(names.EnumerateIPAddresses().Select(address => $"{address}")))
            .Select(Canonical)
            .ToList();
        var all = _files.SpecOf(_certificate.File);
        var needed = all.DnsNames.Concat(all.Addresses.Select(address => $"{address}")).Select(Canonical);
        return ([.. rendered.Names.Select(Canonical).Except(present)], [.. before.Select(Canonical).Intersect(present).Except(needed)]);
    }

    private X509Certificate2 Read() => HostCertificate.Parse(File.ReadAllText(Files[0]), Files[0]);

    private string[] PairOf(string name) => [_paths.Pki(name + ".crt"), _paths.Pki(name + ".key")];
}
