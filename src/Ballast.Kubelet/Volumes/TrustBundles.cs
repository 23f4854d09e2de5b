using System.Security.Cryptography;
using System.Text;
using Ballast.ApiMachinery.Selectors;
using Ballast.Client;
using Ballast.Kubelet.Runtimes;
using k8s.Models;

namespace Ballast.Kubelet.Volumes;

/// <summary>The file of a projected <c>clusterTrustBundle</c> (KEP-3257).</summary>
internal static class TrustBundles
{
    /// <summary>The certificates of all selected bundles, each once, in a stable order and without comments.</summary>
    public static async Task<byte[]> ReadAsync(IClusterObjects objects, V1ClusterTrustBundleProjection source, CancellationToken cancel)
    {
        var byName = source.Name is { Length: > 0 };
        var labels = byName ? LabelSelector.Everything : LabelSelector.From(source.LabelSelector);
        var scope = byName ? ListScope.One(null, source.Name) : new(FieldSelector: $"spec.signerName={source.SignerName}");
        var bundles = (await objects.TrustBundlesAsync(scope, cancel)).Where(b => labels.Matches(b.Metadata.Labels)).ToList();
        if (bundles.Count == 0 && source.Optional != true)
            throw new RuntimeException(
                byName
                    ? $"clustertrustbundle \"{source.Name}\" not found"
                    : "combination of signerName and labelSelector matched zero ClusterTrustBundles"
            );
        return Encoding.ASCII.GetBytes(
            string.Concat(bundles.SelectMany(b => Certificates(b.Spec.TrustBundle)).Distinct().Order(StringComparer.Ordinal))
        );
    }

    /// <summary>Each in PEM, without what stands between them.</summary>
    public static IEnumerable<string> Certificates(string pem)
    {
        for (var rest = pem.AsMemory(); PemEncoding.TryFind(rest.Span, out var found); rest = rest[found.Location.End..])
            yield return PemEncoding.WriteString("CERTIFICATE", Convert.FromBase64String(rest[found.Base64Data].ToString())) + "\n";
    }
}
