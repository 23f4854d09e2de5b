using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Protobuf;
using Ballast.ApiMachinery.Schemas;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission.Matching;

/// <summary>The objects of a request in the version and kind that a webhook or policy expects, and the way back for its changes.</summary>
internal sealed class VersionedRequest
{
    private readonly ResourceVersion _served;

    private VersionedRequest(AdmissionRequest request, GroupVersion version, ResourceVersion served)
    {
        Request = request;
        Version = version;
        _served = served;
    }

    public AdmissionRequest Request { get; }

    public AdmissionAttributes Attributes => Request.Attributes;

    public GroupVersion Version { get; }

    /// <summary>Null in a deletion. To change it, use <see cref="ReplaceAsync"/>.</summary>
    public JsonObject? Object { get; private set; }

    /// <summary>Null unless the request updates or deletes.</summary>
    public JsonObject? OldObject { get; private set; }

    public Schema Schema =>
        Request.SubresourceOfOtherKind is { } other ? SchemaCatalog.BuiltIn.Find(other.Kind) ?? Schema.Any : _served.Schema;

    /// <summary>The object was replaced, so <see cref="Object"/> no longer shows it.</summary>
    public bool IsOutdated { get; private set; }

    public static async Task<VersionedRequest> CreateAsync(
        AdmissionRequest request,
        GroupVersion version,
        ResourceVersion served,
        CancellationToken cancel
    )
    {
        var versioned = new VersionedRequest(request, version, served);
        versioned.Object = await versioned.ShowAsync(request.Attributes.Document, cancel);
        versioned.OldObject = await versioned.ShowAsync(request.Attributes.Old, cancel);
        return versioned;
    }

    /// <summary>Makes <paramref name="mutated"/> the object of the request. It is checked, pruned and defaulted as a client's is.</summary>
    /// <returns>Whether it differs.</returns>
    /// <exception cref="StatusException">It is not an object of this kind and namespace. The request is unchanged.</exception>
    public async Task<bool> ReplaceAsync(JsonObject mutated, CancellationToken cancel)
    {
        if (JsonNode.DeepEquals(mutated, Object))
            return false;
        Decode(mutated, Object!);
        KeepManagedFieldsValid(mutated, Object!);
        var document = Attributes.Document!;
        if (Request.SubresourceOfOtherKind?.Handler is IProjectedSubresource projected)
            projected.Write(document, mutated);
        else
        {
            var replacement = Request.SubresourceOfOtherKind is null ? await ConvertBackAsync(mutated, cancel) : mutated;
            document.Clear();
            foreach (var (name, value) in replacement.TakeAll())
                document[name] = value;
        }
        IsOutdated = true;
        (Attributes.Reinvocation ??= new()).IsNeeded = true;
        return true;
    }

    private void Decode(JsonObject mutated, JsonObject before)
    {
        if ((mutated.ApiVersion, mutated.Kind) != (before.ApiVersion, before.Kind))
            throw StatusException.Internal("a mutation may not change the apiVersion or the kind of the object");
        if (mutated.Namespace != before.Namespace)
            throw StatusException.BadRequest("the namespace of the provided object does not match the namespace sent on the request");
        if (mutated.Name != before.Name && Attributes.Request.Name is { Length: > 0 } name)
            throw StatusException.BadRequest($"the name of the object ({mutated.Name}) does not match the name on the URL ({name})");

        if (DocumentTypes.Decode(mutated, Schema, isCustom: Schema == _served.CustomSchema?.Value) is { } wrong)
            throw StatusException.Internal(wrong);
    }

    /// <summary>A webhook that was built with old types drops parts of the entries, and their managers would lose their fields.</summary>
    private void KeepManagedFieldsValid(JsonObject mutated, JsonObject before)
    {
        const string Entries = "managedFields";
        if (
            mutated.Objects("metadata", Entries).All(IsValid)
            || JsonNode.DeepEquals(mutated.Node("metadata", Entries), before.Node("metadata", Entries))
        )
            return;
        mutated.Metadata.CarryOver(Entries, before.MetadataOrNull ?? []);
        Attributes.Request.Warnings.Add(
            ".metadata.managedFields was in an invalid state after admission; this could be caused by an outdated mutating admission "
                + "controller; please fix your requests: each entry needs an operation, an apiVersion and a fieldsType"
        );

        static bool IsValid(JsonObject entry) =>
            (entry.Text("operation"), entry.Text("apiVersion"), entry.Text("fieldsType")) is ("Apply" or "Update", not "", "FieldsV1");
    }

    private async Task<JsonObject?> ShowAsync(JsonObject? document, CancellationToken cancel)
    {
        if (document is null)
            return null;
        if (Request.SubresourceOfOtherKind is { } other)
            return other.Handler is IProjectedSubresource projected ? projected.Read(document) : document;
        if (document.ApiVersion == Version.ToString())
            return document;
        var copy = document.DeepClone().AsObject();
        if (Attributes.Definition.Conversion is { } custom)
            return (await custom.ConvertAsync([copy], Version.Version, cancel))[0];
        var shown = _served.FromStorage?.Invoke(copy) ?? copy;
        shown["apiVersion"] = Version.ToString();
        return shown;
    }

    private async Task<JsonObject> ConvertBackAsync(JsonObject mutated, CancellationToken cancel)
    {
        var definition = Attributes.Definition;
        if (definition.Conversion is { } custom)
        {
            mutated = (await custom.ConvertAsync([mutated], Request.Version.Version, cancel))[0];
            _ = UnknownFields.Prune(mutated, definition.Versions[0].Schema);
        }
        else
        {
            _ = UnknownFields.Prune(mutated, Schema);
            mutated = _served.ToStorage?.Invoke(mutated) ?? mutated;
        }
        mutated["apiVersion"] = Attributes.Document!.ApiVersion;
        definition.Strategy.Default(TypedForm.Apply(mutated));
        return mutated;
    }
}
