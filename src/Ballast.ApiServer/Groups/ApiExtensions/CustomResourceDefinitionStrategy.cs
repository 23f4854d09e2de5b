using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Groups.AdmissionRegistration;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.ApiExtensions;

internal sealed class CustomResourceDefinitionStrategy(TimeProvider time) : ResourceStrategy
{
    public override void Default(JsonObject document)
    {
        if (document["spec"] is not JsonObject spec)
            return;
        var names = spec.ObjectAt("names");
        if (names.Text("singular").Length == 0 && names.Text("kind") is { Length: > 0 } kind)
            names["singular"] = kind.ToLowerInvariant();
        if (names.Text("listKind").Length == 0 && names.Text("kind") is { Length: > 0 } item)
            names["listKind"] = item + "List";
        spec.ObjectAt("conversion").SetDefault("strategy", "None");
        spec.Object("conversion", "webhook", "clientConfig", "service")?.SetDefault("port", 443);
    }

    /// <summary>Every version ever stored must be recorded, so that its objects stay readable.</summary>
    public override void PrepareForCreate(JsonObject document)
    {
        document["status"] = new JsonObject
        {
            ["conditions"] = new JsonArray(),
            ["acceptedNames"] = new JsonObject { ["plural"] = "", ["kind"] = "" },
            ["storedVersions"] = new JsonArray([.. StorageVersions(document).Select(v => (JsonNode)v)]),
        };
        ApiApproval.SetCondition(document, time.GetUtcNow());
    }

    public override IEnumerable<string> Warnings(JsonObject document, JsonObject? old) => SchemaFormats.Warnings(document, old);

    public override void PrepareForUpdate(JsonObject document, JsonObject old)
    {
        base.PrepareForUpdate(document, old);
        ApiApproval.SetCondition(document, time.GetUtcNow());
        var stored = document.Strings("status", "storedVersions").ToList();
        var added = StorageVersions(document).Except(stored).ToList();
        if (added.Count > 0)
            document.ObjectAt("status")["storedVersions"] = new JsonArray([.. stored.Concat(added).Select(v => (JsonNode)v)]);
    }

    /// <summary>The first request to delete only marks it: the instances go first.</summary>
    public override bool HoldsBackDeletion(JsonObject document) => !document.IsBeingDeleted;

    public override void PrepareForDelete(JsonObject document)
    {
        if (!document.Finalizers.Contains(CustomResourceConditions.CleanupFinalizer))
            document.Metadata["finalizers"] = new JsonArray([
                .. document.Finalizers.Append(CustomResourceConditions.CleanupFinalizer).Select(f => (JsonNode)f),
            ]);
        CustomResourceConditions.Set(
            document,
            "Terminating",
            "True",
            "InstanceDeletionPending",
            "CustomResourceDefinition marked for deletion; CustomResource deletion will begin soon",
            time.GetUtcNow()
        );
    }

    protected override void Check(Field document)
    {
        var spec = document["spec"];
        var group = spec["group"];
        var names = spec["names"];
        CheckGroup(document, group);
        var name = document["metadata"]["name"];
        if (name.Text != $"{names["plural"].Text}.{group.Text}")
            name.Invalid("must be spec.names.plural+\".\"+spec.group");
        spec["scope"].RequiredOneOf("Cluster", "Namespaced");
        if (spec["preserveUnknownFields"].IsTrue)
            spec["preserveUnknownFields"]
                .Invalid("cannot set to true, set x-kubernetes-preserve-unknown-fields to true in spec.versions[*].schema instead");
        CheckNames(names, areRequired: true);
        CustomResourceVersionChecks.Check(spec["versions"]);
        CheckConversion(spec["conversion"]);
    }

    /// <summary>Ratcheting: unchanged invalid values pass, because rules have become stricter and older objects still exist.</summary>
    protected override void CheckUpdate(Field document, JsonObject old)
    {
        if (Validate(document.Object!).ToList() is { Count: > 0 } errors)
            foreach (var error in errors.Except(Validate(old)))
                document.Add(error);
        var spec = document["spec"];
        if (old.Condition("Established").Text("status") == "True")
        {
            spec["scope"].Immutable(old.Node("spec", "scope"));
            spec["names"]["kind"].Immutable(old.Node("spec", "names", "kind"));
        }
        if (CustomResourceConditions.IsTrue(old, "Established") && !HasInvalidBundle(old) && HasInvalidBundle(document.Object!))
            document.Add(
                FieldError.Invalid(
                    spec.Path.Child("conversion", "webhookClientConfig", "caBundle"),
                    "unable to load root certificates: unable to parse bytes as PEM block"
                )
            );
        spec["group"].Immutable(old.Node("spec", "group"));
        spec["names"]["plural"].Immutable(old.Node("spec", "names", "plural"));
        var known = document.Object.Objects("spec", "versions").Select(v => v.Text("name")).ToHashSet();
        foreach (var stored in document["status"]["storedVersions"].Items.Where(s => !known.Contains(s.Text)))
        {
            stored.Invalid(
                $"missing from spec.versions; {stored.Text} was previously a storage version, and must remain in spec.versions until a "
                    + "storage migration ensures no data "
                    + $"remains persisted in {stored.Text} and removes {stored.Text} from status.storedVersions"
            );
        }
    }

    /// <summary>Whether its conversion webhook has a CA bundle without a certificate. Blank text often stands for none.</summary>
    public static bool HasInvalidBundle(JsonObject crd) =>
        crd.Text("spec", "conversion", "webhook", "clientConfig", "caBundle") is var bundle
        && (Base64.IsValid(bundle) ? Encoding.UTF8.GetString(Convert.FromBase64String(bundle)) : bundle) is var pem
        && !string.IsNullOrWhiteSpace(pem)
        && !PemEncoding.TryFind(pem, out _);

    private static IEnumerable<string> StorageVersions(JsonObject document) =>
        document.Objects("spec", "versions").Where(v => v.Bool("storage") == true).Select(v => v.Text("name"));

    private static void CheckGroup(Field document, Field group)
    {
        if (!group.Required())
            return;
        if (NameRules.DnsSubdomain(group.Text).ToList() is { Count: > 0 } problems)
            group.Invalid(string.Join(',', problems));
        else if (!group.Text.Contains('.', StringComparison.Ordinal))
            group.Invalid("should be a domain with at least one dot");
        ApiApproval.Check(document);
    }

    internal static void CheckNames(Field names, bool areRequired)
    {
        foreach (var field in (ReadOnlySpan<string>)["plural", "singular", "kind", "listKind"])
        {
            if (areRequired ? !names[field].Required() : names[field].Text.Length == 0)
                continue;
            var mixedCase = field is "kind" or "listKind";
            var problems = string.Join(',', NameRules.Dns1035Label(mixedCase ? names[field].Text.ToLowerInvariant() : names[field].Text));
            if (problems.Length > 0)
                names[field].Invalid(mixedCase ? $"may have mixed case, but should otherwise match: {problems}" : problems);
        }
        foreach (var name in names["shortNames"].Items.Concat(names["categories"].Items))
            name.Dns1035Label();
        if (names["kind"].Text.Length > 0 && names["kind"].Text == names["listKind"].Text)
            names["listKind"].Invalid("kind and listKind may not be the same");
    }

    /// <summary>Errors name the fields as upstream's do, by their older names.</summary>
    private static void CheckConversion(Field conversion)
    {
        conversion["strategy"].RequiredOneOf("None", "Webhook");
        var config = conversion["webhook"]["clientConfig"].At(conversion.Path.Child("webhookClientConfig"));
        var versions = conversion["webhook"]["conversionReviewVersions"].At(conversion.Path.Child("conversionReviewVersions"));
        if (conversion["strategy"].Text != "Webhook")
        {
            foreach (var field in new[] { config, versions }.Where(f => f.IsPresent))
                field.Forbidden("should not be set when strategy is not set to Webhook");
            return;
        }
        if (config.IsPresent)
            WebhookConfigurationStrategy.CheckClientConfig(config);
        else
            config.Missing("required when strategy is set to Webhook");
        if (versions.Required())
            WebhookConfigurationStrategy.CheckVersions(versions);
    }
}
