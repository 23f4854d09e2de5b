using System.Text.Json.Nodes;
using Ballast.ApiMachinery.JsonPaths;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Backends;
using Ballast.ApiServer.CustomResources.Conversion;
using Ballast.ApiServer.Discovery;
using Ballast.ApiServer.Groups.ApiExtensions;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.CustomResources;

/// <summary>
/// What a CRD makes the server serve: a definition for each served version, the preferred first, all of them views of the same objects.
/// Names are the accepted ones, so that no two resources ever answer to the same name.
/// </summary>
internal static class CustomResourceKind
{
    private static readonly string[] Verbs = ["create", "delete", "deletecollection", "get", "list", "patch", "update", "watch"];

    // A terminating CRD accepts no new instances.
    private static readonly string[] TerminatingVerbs = ["delete", "deletecollection", "get", "list", "patch", "update", "watch"];
    private static readonly string[] FieldVerbs = ["get", "patch", "update"];

    /// <summary>Served as soon as the names are accepted: by the time clients read that it is established, every server has it.</summary>
    public static bool IsServed(JsonObject crd) =>
        CustomResourceConditions.IsTrue(crd, "NamesAccepted") || CustomResourceConditions.IsTrue(crd, "Established");

    public static string StoragePrefix(JsonObject crd) => $"{crd.Text("spec", "group")}/{crd.Text("spec", "names", "plural")}";

    /// <summary>The storage version, whether it is served or not. It converts nothing, so it needs no webhook.</summary>
    public static ResourceDefinition Stored(StoredCrd crd) => Definition(crd, StorageVersion(crd.Outline), conversion: null);

    public static IReadOnlyList<ResourceDefinition> Definitions(StoredCrd stored, BackendConnections webhooks, TimeProvider time)
    {
        var crd = stored.Outline;
        IVersionConversion conversion =
            crd.Text("spec", "conversion", "strategy") == "Webhook"
                ? new WebhookConversion(crd, stored.Schemas, webhooks, time)
                : new NoConversion(crd.Text("spec", "group"), [.. crd.Objects("spec", "versions").Select(v => v.Text("name"))]);
        var versions = crd.Objects("spec", "versions")
            .Where(v => v.Bool("served") == true)
            .OrderBy(v => v.Text("name"), VersionPriority.Comparer);
        return [.. versions.Select(v => Definition(stored, v, conversion))];
    }

    /// <summary>
    /// The parts of a CRD that <see cref="Definitions"/> depends on. While it stays the same, so do the definitions, and what is cached for
    /// them.
    /// </summary>
    public static string Fingerprint(StoredCrd crd) =>
        string.Join(
            '\n',
            crd.Outline["spec"]?.ToJsonString(),
            string.Concat(crd.Schemas.Values.Select(schema => schema.Hash)),
            crd.Outline.Node("status", "acceptedNames")?.ToJsonString(),
            CustomResourceConditions.IsTrue(crd.Outline, "Terminating")
        );

    private static JsonObject StorageVersion(JsonObject crd) => crd.Objects("spec", "versions").First(v => v.Bool("storage") == true);

    private static ResourceDefinition Definition(StoredCrd stored, JsonObject version, IVersionConversion? conversion)
    {
        var crd = stored.Outline;
        var schema = stored.Schemas[version.Text("name")];
        var group = crd.Text("spec", "group");
        var name = version.Text("name");
        var names = crd.Object("status", "acceptedNames");
        var kind = new GroupVersionKind(group, name, names.Text("kind"));
        var validation = new CustomValidation(schema, kind.GroupVersion.ToString());
        var form = new StoredForm(schema, conversion is WebhookConversion ? null : stored.Schemas);
        var hasStatus = version.Has("subresources", "status");
        var scale = version.Object("subresources", "scale") is { } paths ? CustomScale.From(paths) : null;
        var strategy = new CustomResourceStrategy(form, validation, hasStatus, scale);
        return new()
        {
            Group = group,
            Resource = names.Text("plural"),
            Singular = names.Text("singular"),
            Kind = kind.Kind,
            ListKind = names.Text("listKind"),
            Namespaced = crd.Text("spec", "scope") == "Namespaced",
            ShortNames = [.. names.Strings("shortNames")],
            Categories = [.. names.Strings("categories")],
            Verbs = CustomResourceConditions.IsTrue(crd, "Terminating") ? TerminatingVerbs : Verbs,
            IsTerminating = CustomResourceConditions.IsTrue(crd, "Terminating"),
            StorageVersion = StorageVersion(crd).Text("name"),
            StoragePrefix = StoragePrefix(crd),
            Strategy = strategy,
            Conversion = conversion,
            Subresources = Subresources(kind, hasStatus ? new CustomStatusStrategy(form, validation, scale) : null, scale)
                .ToDictionary(s => s.Name),
            SelectableFields = SelectableFields(version),
            Versions =
            [
                new(name, new PrinterColumns([.. version.Objects("additionalPrinterColumns")]))
                {
                    SchemaName = $"{string.Join('.', group.Split('.').Reverse())}.{name}.{kind.Kind}",
                    CustomSchema = schema,
                    DeprecationWarning = Deprecation(crd, version, kind),
                    FromStorage = document => Read(document, kind, form),
                    // With a webhook, the ConvertingStore does it.
                    ToStorage = conversion is WebhookConversion ? document => document : null,
                },
            ],
        };
    }

    private static IEnumerable<Subresource> Subresources(GroupVersionKind kind, CustomStatusStrategy? status, CustomScale? scale)
    {
        if (scale is not null)
            yield return new("scale", new("autoscaling", "v1", "Scale"), FieldVerbs, scale);
        if (status is not null)
            yield return new("status", kind, FieldVerbs, new FieldSubresource(status));
    }

    private static JsonObject Read(JsonObject stored, GroupVersionKind kind, StoredForm form)
    {
        form.BringUpToDate(stored);
        stored["apiVersion"] = kind.GroupVersion.ToString();
        return stored;
    }

    private static Dictionary<string, Func<JsonObject, string>> SelectableFields(JsonObject version)
    {
        var fields = new Dictionary<string, Func<JsonObject, string>>();
        foreach (var text in version.Objects("selectableFields").Select(f => f.Text("jsonPath")))
        {
            var path = JsonPath.Parse(text);
            fields[text.TrimStart('.')] = document => path.Find(document).FirstOrDefault()?.ToString() ?? "";
        }
        return fields;
    }

    private static string? Deprecation(JsonObject crd, JsonObject version, GroupVersionKind kind)
    {
        if (version.Bool("deprecated") != true)
            return null;
        if (version.Text("deprecationWarning") is { Length: > 0 } warning)
            return warning;
        var best = crd.Objects("spec", "versions")
            .Where(v => v == version || (v.Bool("served") == true && v.Bool("deprecated") != true))
            .Select(v => v.Text("name"))
            .Min(VersionPriority.Comparer);
        return $"{kind.GroupVersion} {kind.Kind} is deprecated" + (best == kind.Version ? "" : $"; use {kind.Group}/{best} {kind.Kind}");
    }
}
