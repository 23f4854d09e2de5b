using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Tables;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Certificates;

/// <summary>Requests to a signer for the certificate of a pod (KEP-4317).</summary>
internal static class PodCertificateRequests
{
    private const int Hour = 60 * 60;
    private static readonly Strategy Requests = new() { HasStatus = true, AllowUnconditionalUpdate = false };

    public static ResourceDefinition Definition { get; } =
        BuiltIn
            .Namespaced(
                "certificates.k8s.io/v1beta1",
                "podcertificaterequests",
                "PodCertificateRequest",
                Requests,
                [
                    Column.ObjectName,
                    Column.Text("PodName", "spec.podName", d => d.Text("spec", "podName")),
                    Column.Text("ServiceAccountName", "spec.serviceAccountName", d => d.Text("spec", "serviceAccountName")),
                    Column.Text("NodeName", "spec.nodeName", d => d.Text("spec", "nodeName")),
                    Column.Text("SignerName", "spec.signerName", d => d.Text("spec", "signerName")),
                    Column.Text("State", "status.conditions", d => DecisionOf(d) ?? "Pending"),
                ]
            )
            .WithStatus(new DecisionStrategy(Requests))
            .WithSelectableFields(
                ("spec.signerName", d => d.Text("spec", "signerName")),
                ("spec.podName", d => d.Text("spec", "podName")),
                ("spec.nodeName", d => d.Text("spec", "nodeName"))
            );

    private static string? DecisionOf(JsonObject? request) => request.Objects("status", "conditions").FirstOrDefault()?.Text("type");

    /// <summary>The public key of the request; null unless the request is signed with it.</summary>
    private static byte[]? KeyOf(Field spec)
    {
        try
        {
            var request = Convert.FromBase64String(spec["stubPKCS10Request"].Text);
            return CertificateRequest.LoadSigningRequest(request, HashAlgorithmName.SHA256).PublicKey.ExportSubjectPublicKeyInfo();
        }
        catch (Exception problem) when (problem is FormatException or CryptographicException or NotSupportedException)
        {
            return null;
        }
    }

    private sealed class Strategy : ResourceStrategy
    {
        private const int MaxRequestLength = 16 * 1024;

        public override void Default(JsonObject document) => document.ObjectAt("spec").SetDefault("maxExpirationSeconds", 24 * Hour);

        protected override void Check(Field document)
        {
            var spec = document["spec"];
            SignerNames.Check(spec["signerName"]);
            foreach (var subject in (string[])["pod", "serviceAccount", "node"])
            {
                if (spec[subject + "Name"].Required())
                    spec[subject + "Name"].DnsSubdomain();
                if (spec[subject + "UID"].Required())
                    spec[subject + "UID"].MaxLength(128);
            }
            spec["maxExpirationSeconds"].InRange(Hour, 91 * 24 * Hour);
            spec["unverifiedUserAnnotations"].Annotations();
            if (!spec["pkixPublicKey"].IsEmpty || !spec["proofOfPossession"].IsEmpty)
                spec.Forbidden("pkixPublicKey and proofOfPossession are deprecated: use stubPKCS10Request");
            var request = spec["stubPKCS10Request"];
            if (request.Required() && (request.Text.Length > MaxRequestLength || KeyOf(spec) is null))
                request.InvalidAsAWhole("must be a PKCS#10 request in DER, signed with its RSA or ECDSA key");
        }

        protected override void CheckUpdate(Field document, JsonObject old) => document["spec"].Immutable(old["spec"]);
    }

    /// <summary>A signer decides once.</summary>
    private sealed class DecisionStrategy(IResourceStrategy main) : ConditionsStatusStrategy(main)
    {
        protected override void CheckUpdate(Field document, JsonObject old)
        {
            base.CheckUpdate(document, old);
            var status = document["status"];
            status["conditions"].MaxItems(1);
            foreach (var condition in status["conditions"].Items)
            {
                condition["type"].OneOf("Issued", "Denied", "Failed");
                condition["status"].OneOf("True");
            }
            if (DecisionOf(old) is not null)
                status.Immutable(old["status"], "immutable after PodCertificateRequest is issued, denied, or failed");
            else if (DecisionOf(document.Object) == "Issued")
                CheckIssued(document["spec"], status);
            else if (!status["certificateChain"].IsEmpty)
                status["certificateChain"].Forbidden("may only be set together with the condition Issued");
        }

        private static void CheckIssued(Field spec, Field status)
        {
            foreach (var time in (string[])["notBefore", "beginRefreshAt", "notAfter"])
                status[time].Required();
            var (chain, position) = (status["certificateChain"], 0);
            if (
                CertificateConditions.CertificateProblem(Encoding.ASCII.GetBytes(chain.Text), c =>
                    position++ == 0 ? LeafProblem(c, spec) : null
                ) is
                { } problem
            )
                chain.InvalidAsAWhole(problem);
        }

        private static string? LeafProblem(X509Certificate2 leaf, Field spec)
        {
            var lifetime = (leaf.NotAfter.ToUniversalTime() - leaf.NotBefore.ToUniversalTime()).TotalSeconds;
            if (!leaf.PublicKey.ExportSubjectPublicKeyInfo().AsSpan().SequenceEqual(KeyOf(spec)))
                return "leaf certificate was not issued to the requested public key";
            return lifetime < Hour || lifetime > spec["maxExpirationSeconds"].Number
                ? "leaf certificate lifetime must be between 1 hour and spec.maxExpirationSeconds"
                : null;
        }
    }
}
