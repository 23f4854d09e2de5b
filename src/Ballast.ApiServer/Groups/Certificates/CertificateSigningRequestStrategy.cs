using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Apply;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Certificates;

internal sealed class CertificateSigningRequestStrategy : ResourceStrategy
{
    private const string Ed25519 = "1.3.101.112";

    private static readonly string[] Usages =
    [
        "any",
        "cert sign",
        "client auth",
        "code signing",
        "content commitment",
        "crl sign",
        "data encipherment",
        "decipher only",
        "digital signature",
        "email protection",
        "encipher only",
        "ipsec end system",
        "ipsec tunnel",
        "ipsec user",
        "key agreement",
        "key encipherment",
        "microsoft sgc",
        "netscape sgc",
        "ocsp signing",
        "s/mime",
        "server auth",
        "signing",
        "timestamping",
    ];

    /// <summary>Any name is allowed.</summary>
    public override IEnumerable<string> ValidateName(string name, bool isPrefix) => NameRules.PathSegment(name, isPrefix);

    /// <summary>Approval depends on the requester's identity, so the client cannot set it.</summary>
    public override void StampRequester(JsonObject document, ResourceRequest request)
    {
        var spec = document.ObjectAt("spec");
        foreach (var field in (string[])["username", "uid", "groups", "extra"])
            spec.Remove(field);
        var user = request.User;
        spec["username"] = user.Name;
        if (user.Uid.Length > 0)
            spec["uid"] = user.Uid;
        spec["groups"] = List(user.Groups);
        if (user.Extra.Count > 0)
            spec["extra"] = new JsonObject(user.Extra.Select(e => KeyValuePair.Create(e.Key, (JsonNode?)List(e.Value))));

        static JsonArray List(IEnumerable<string> values) => [.. values.Select(v => (JsonNode)v)];
    }

    /// <summary>The spec is immutable; approval and certificate come through subresources.</summary>
    public override void PrepareForUpdate(JsonObject document, JsonObject old)
    {
        base.PrepareForUpdate(document, old);
        document.CarryOver("spec", old);
    }

    protected override void Check(Field document)
    {
        var spec = document["spec"];
        CheckRequest(spec["request"]);
        spec["usages"].Required();
        foreach (var usage in spec["usages"].Items)
        {
            if (!Usages.Contains(usage.Text))
                usage.Add(FieldError.NotSupported(usage.Path, usage.Text, Usages));
        }
        spec["usages"].UniqueTexts();
        if (spec["signerName"].Text == "kubernetes.io/legacy-unknown")
            spec["signerName"].Invalid("the legacy signerName is not allowed via this API version");
        else
            SignerNames.Check(spec["signerName"]);
        if (spec["expirationSeconds"].Number < 600)
            spec["expirationSeconds"].Invalid("may not specify a duration less than 600 seconds (10 minutes)");
    }

    private static void CheckRequest(Field request)
    {
        try
        {
            if (!HasValidSignature(Encoding.ASCII.GetString(Convert.FromBase64String(request.Text))))
                request.Invalid("must be signed with its own RSA, ECDSA or Ed25519 key");
        }
        catch (Exception problem) when (problem is FormatException or ArgumentException or CryptographicException)
        {
            request.Add(FieldError.Invalid(request.Path, request.Text, "PEM block type must be CERTIFICATE REQUEST"));
        }
    }

    private static bool HasValidSignature(string pem)
    {
        try
        {
            _ = Load(CertificateRequestLoadOptions.Default);
            return true;
        }
        catch (NotSupportedException)
        {
            // Signers read it with .NET too, and take the first block that has this label.
            var block = PemEncoding.Find(pem);
            return Load(CertificateRequestLoadOptions.SkipSignatureValidation).PublicKey.Oid.Value == Ed25519
                && pem[block.Label] == "CERTIFICATE REQUEST"
                && StubRequest.Parse(pem[block.Base64Data]) is not null;
        }

        CertificateRequest Load(CertificateRequestLoadOptions options) =>
            CertificateRequest.LoadSigningRequestPem(
                pem,
                HashAlgorithmName.SHA256,
                options | CertificateRequestLoadOptions.UnsafeLoadCertificateExtensions
            );
    }
}

/// <summary>Conditions that only one of a request's two subresources may write.</summary>
internal static class CertificateConditions
{
    public static bool IsDecision(JsonObject condition) => condition.Text("type") is "Approved" or "Denied";

    /// <summary>Requests are cleaned up by these times, which many approvers leave out.</summary>
    public static void SetTimes(JsonObject document, JsonObject old, DateTimeOffset now)
    {
        var since = old.Objects("status", "conditions").ToLookup(c => (c.Text("type"), c.Text("status")), c => c["lastTransitionTime"]);
        foreach (var condition in document.Objects("status", "conditions"))
        {
            var kept = since[(condition.Text("type"), condition.Text("status"))].FirstOrDefault();
            condition["lastUpdateTime"] ??= KubernetesTime.Format(now);
            condition["lastTransitionTime"] ??= kept?.DeepClone() ?? KubernetesTime.Format(now);
        }
    }

    public static void Check(Field document, JsonObject old)
    {
        var conditions = document["status"]["conditions"];
        var types = new HashSet<string>();
        foreach (var condition in conditions.Items)
        {
            var type = condition["type"];
            var status = condition["status"];
            type.Required();
            if (status.Required() && type.Text is "Approved" or "Denied" or "Failed")
                status.OneOf("True");
            else
                status.OneOf("False", "True", "Unknown");
            if ((type.Text == "Approved" && types.Contains("Denied")) || (type.Text == "Denied" && types.Contains("Approved")))
                type.Invalid("Approved and Denied conditions are mutually exclusive");
            if (!types.Add(type.Text))
                type.Duplicate();
        }
        foreach (var before in old.Objects("status", "conditions").Where(c => c.Text("type") is "Approved" or "Denied" or "Failed"))
        {
            if (!types.Contains(before.Text("type")))
                conditions.Forbidden($"updates may not remove a condition of type \"{before.Text("type")}\"");
        }
    }

    /// <summary>Certificates in PEM, and nothing beside them.</summary>
    /// <param name="pem">The text.</param>
    /// <param name="check">Returns any further error in a certificate, or null.</param>
    public static string? CertificateProblem(byte[] pem, Func<X509Certificate2, string?>? check = null)
    {
        var text = Encoding.ASCII.GetString(pem).AsSpan();
        var found = 0;
        while (PemEncoding.TryFind(text, out var block))
        {
            var label = text[block.Label].ToString();
            if (label != "CERTIFICATE")
                return $"only CERTIFICATE PEM blocks are allowed, found \"{label}\"";
            try
            {
                using var certificate = X509CertificateLoader.LoadCertificate(Convert.FromBase64String(text[block.Base64Data].ToString()));
                if (check?.Invoke(certificate) is { } wrong)
                    return wrong;
            }
            catch (CryptographicException problem)
            {
                return problem.Message;
            }
            text = text[block.Location.End..];
            found++;
        }
        return found == 0 ? "must contain at least one CERTIFICATE PEM block" : null;
    }
}

/// <summary>Approves or denies: adds those conditions, and touches nothing else.</summary>
internal sealed class CertificateApprovalStrategy(CertificateSigningRequestStrategy main, TimeProvider time) : StatusStrategy(main)
{
    public override void PrepareForUpdate(JsonObject document, JsonObject old)
    {
        base.PrepareForUpdate(document, old);
        var conditions = document.Node("status", "conditions")?.DeepClone();
        document.CarryOver("status", old);
        document.ObjectAt("status")["conditions"] = conditions ?? new JsonArray();
        CertificateConditions.SetTimes(document, old, time.GetUtcNow());
    }

    protected override void CheckUpdate(Field document, JsonObject old) => CertificateConditions.Check(document, old);
}

/// <summary>Sets the certificate or the failure. The approval decision is unchanged.</summary>
internal sealed class CertificateStatusStrategy(CertificateSigningRequestStrategy main, TimeProvider time) : StatusStrategy(main)
{
    /// <summary>A signer that applies the whole status must not conflict with the approver.</summary>
    public override FieldSet Unowned { get; } = FieldSet.Of("status", "conditions");

    public override void PrepareForUpdate(JsonObject document, JsonObject old)
    {
        base.PrepareForUpdate(document, old);
        foreach (var decision in old.Objects("status", "conditions").Where(CertificateConditions.IsDecision))
        {
            if (document.Condition(decision.Text("type")) is { Parent: JsonArray conditions } sent)
                conditions[conditions.IndexOf(sent)] = decision.DeepClone();
        }
        CertificateConditions.SetTimes(document, old, time.GetUtcNow());
    }

    protected override void CheckUpdate(Field document, JsonObject old)
    {
        CertificateConditions.Check(document, old);
        foreach (var type in (ReadOnlySpan<string>)["Approved", "Denied"])
        {
            if (document.Object!.Condition(type) is not null && old.Condition(type) is null)
                document["status"]["conditions"].Forbidden($"updates may not add a condition of type \"{type}\"");
        }
        var certificate = document["status"]["certificate"];
        var issued = old.Text("status", "certificate");
        if (certificate.Text == issued)
            return;
        if (issued.Length > 0)
            certificate.Forbidden("updates may not modify existing certificate content");
        if (CertificateConditions.CertificateProblem(Convert.FromBase64String(certificate.Text)) is { } problem)
            certificate.Add(FieldError.Invalid(certificate.Path, "<certificate data>", problem));
    }
}
