using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Tables;
using Ballast.ApiServer.Registry.Validation;
using Ballast.ComponentBase;

namespace Ballast.ApiServer.Groups.Certificates;

/// <summary>Requests to a signer for the certificate of a pod (KEP-4317).</summary>
internal static class PodCertificateRequests
{
    private const int Hour = 60 * 60;

    public static ResourceDefinition Definition(KubernetesVersion version)
    {
        var isStable = version.HasGraduated("certificates.k8s.io", "podcertificaterequests");
        var requests = new Strategy(isStable) { HasStatus = true, AllowUnconditionalUpdate = false };
        return BuiltIn
            .Namespaced(
                "certificates.k8s.io/v1beta1",
                "podcertificaterequests",
                "PodCertificateRequest",
                requests,
                [
                    Column.ObjectName,
                    Column.Text("PodName", "spec.podName", d => d.Text("spec", "podName")),
                    Column.Text("ServiceAccountName", "spec.serviceAccountName", d => d.Text("spec", "serviceAccountName")),
                    Column.Text("NodeName", "spec.nodeName", d => d.Text("spec", "nodeName")),
                    Column.Text("SignerName", "spec.signerName", d => d.Text("spec", "signerName")),
                    Column.Text("State", "status.conditions", d => DecisionOf(d) ?? "Pending"),
                ]
            )
            .WithStatus(new DecisionStrategy(requests, isStable))
            .WithSelectableFields(
                ("spec.signerName", d => d.Text("spec", "signerName")),
                ("spec.podName", d => d.Text("spec", "podName")),
                ("spec.nodeName", d => d.Text("spec", "nodeName"))
            );
    }

    private static string? DecisionOf(JsonObject? request) => request.Objects("status", "conditions").FirstOrDefault()?.Text("type");

    /// <summary>The longest that a certificate of this signer may last, in seconds.</summary>
    public static int MaxLifetimeOf(string signer) =>
        signer.Split('/')[0] is var domain && (domain == "kubernetes.io" || domain.EndsWith(".kubernetes.io", StringComparison.Ordinal))
            ? 24 * Hour
            : 91 * 24 * Hour;

    public static void CheckUserAnnotations(Field annotations)
    {
        annotations.Annotations();
        foreach (var (key, _) in annotations.Entries.Where(entry => !entry.Key.Contains('/', StringComparison.Ordinal)))
            annotations.Add(FieldError.Invalid(annotations.Path, key, "must be a domain-prefixed key (such as \"acme.io/foo\")"));
    }

    private sealed class Strategy(bool isStable) : ResourceStrategy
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
            spec["maxExpirationSeconds"].InRange(Hour, MaxLifetimeOf(spec["signerName"].Text));
            CheckUserAnnotations(spec["unverifiedUserAnnotations"]);
            if (!spec["pkixPublicKey"].IsEmpty || !spec["proofOfPossession"].IsEmpty)
                spec.Forbidden("pkixPublicKey and proofOfPossession are deprecated: use stubPKCS10Request");
            var request = spec["stubPKCS10Request"];
            if (!request.Required())
                return;
            if (request.Text.Length > MaxRequestLength || StubRequest.Parse(request.Text) is not { } stub)
                request.InvalidAsAWhole("must be a PKCS#10 request in DER, signed with its key");
            else if (isStable && !stub.IsSupported)
                request.InvalidAsAWhole("the key must be RSA with 3072 or 4096 bits, ECDSA on P-256, P-384 or P-521, or Ed25519");
        }

        protected override void CheckUpdate(Field document, JsonObject old) => document["spec"].Immutable(old["spec"]);
    }

    /// <summary>A signer decides once.</summary>
    private sealed class DecisionStrategy(IResourceStrategy main, bool isStable) : ConditionsStatusStrategy(main)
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

        private void CheckIssued(Field spec, Field status)
        {
            foreach (var time in (string[])["notBefore", "beginRefreshAt", "notAfter"])
                status[time].Required();
            var chain = status["certificateChain"];
            var position = 0;
            if (
                CertificateConditions.CertificateProblem(Encoding.ASCII.GetBytes(chain.Text), c =>
                    position++ == 0 ? LeafProblem(c, spec) ?? (isStable ? TimesProblem(c, status) : null) : null
                ) is
                { } problem
            )
                chain.InvalidAsAWhole(problem);
        }

        /// <summary>Kubelets go by these times, and never parse the certificate.</summary>
        private static string? TimesProblem(X509Certificate2 leaf, Field status)
        {
            var start = new DateTimeOffset(leaf.NotBefore.ToUniversalTime());
            var end = new DateTimeOffset(leaf.NotAfter.ToUniversalTime());
            if (TimeOf("notBefore") != start || TimeOf("notAfter") != end)
                return "status.notBefore and status.notAfter must be the times of the leaf certificate";
            return TimeOf("beginRefreshAt") is { } refresh && refresh >= start.AddMinutes(10) && refresh <= end.AddMinutes(-10)
                ? null
                : "status.beginRefreshAt must be at least 10 minutes after status.notBefore and before status.notAfter";

            DateTimeOffset? TimeOf(string name) => KubernetesTime.TryParse(status[name].Text, out var time) ? time : null;
        }

        private static string? LeafProblem(X509Certificate2 leaf, Field spec)
        {
            var lifetime = (leaf.NotAfter.ToUniversalTime() - leaf.NotBefore.ToUniversalTime()).TotalSeconds;
            if (StubRequest.Parse(spec["stubPKCS10Request"].Text)?.IsKeyOf(leaf) != true)
                return "leaf certificate was not issued to the requested public key";
            return lifetime < Hour || lifetime > spec["maxExpirationSeconds"].Number
                ? "leaf certificate lifetime must be between 1 hour and spec.maxExpirationSeconds"
                : null;
        }
    }
}
