using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Tables;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Certificates;

/// <summary>Trust anchors that every workload may read (KEP-3257).</summary>
internal static class ClusterTrustBundles
{
    public static ResourceDefinition Definition { get; } =
        BuiltIn
            .ClusterScoped(
                "certificates.k8s.io/v1beta1",
                "clustertrustbundles",
                "ClusterTrustBundle",
                new Strategy { AllowUnconditionalUpdate = false },
                [Column.ObjectName, Column.Text("SignerName", "spec.signerName", d => Cells.OrNone(d.Text("spec", "signerName")))]
            )
            .WithSelectableFields(("spec.signerName", d => d.Text("spec", "signerName")));

    private sealed class Strategy : ResourceStrategy
    {
        private const int MaxBundleBytes = 1024 * 1024;

        /// <summary>The rest of the rule depends on the signer.</summary>
        public override IEnumerable<string> ValidateName(string name, bool isPrefix) => NameRules.PathSegment(name, isPrefix);

        protected override void Check(Field document)
        {
            var name = document["metadata"]["name"];
            var signer = document["spec"]["signerName"];
            var bundle = document["spec"]["trustBundle"];
            if (!signer.IsEmpty)
                SignerNames.Check(signer);
            var prefix = signer.IsEmpty ? "" : signer.Text.Replace('/', ':') + ":";
            if (name.Text.StartsWith(prefix, StringComparison.Ordinal))
                name.Invalid(NameRules.DnsSubdomain(name.Text[prefix.Length..]));
            else
                name.Invalid($"ClusterTrustBundle for signerName {signer.Text} must be named with prefix {prefix}");
            if (bundle.Text.Length > MaxBundleBytes)
                bundle.MaxLength(MaxBundleBytes);
            else if (ProblemOf(bundle.Text) is { } problem)
                bundle.Add(FieldError.Invalid(bundle.Path, "<value omitted>", problem));
        }

        protected override void CheckUpdate(Field document, JsonObject old)
        {
            Check(document);
            document["spec"]["signerName"].Immutable(old.Node("spec", "signerName"));
        }

        private static string? ProblemOf(string pem)
        {
            var seen = new HashSet<string>();
            return CertificateConditions.CertificateProblem(Encoding.ASCII.GetBytes(pem), anchor => !anchor
                    .Extensions.OfType<X509BasicConstraintsExtension>()
                    .Any(e => e.CertificateAuthority)
                    ? $"entry {seen.Count} does not have the CA bit set"
                : !seen.Add(anchor.Thumbprint) ? $"entry {seen.Count} is a duplicate trust anchor"
                : null);
        }
    }
}
