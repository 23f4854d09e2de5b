using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Apply;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Registry;

/// <summary>The strategy of a <c>status</c> subresource: everything but status and metadata stays as it was.</summary>
internal class StatusStrategy : ResourceStrategy
{
    public static readonly string[] AllMetadata = ["labels", "annotations", "ownerReferences", "finalizers"];

    private readonly IResourceStrategy _main;

    /// <param name="main">The resource's own strategy, for defaults and generation.</param>
    public StatusStrategy(IResourceStrategy main)
    {
        _main = main;
        HasGeneration = main.HasGeneration;
        AllowUnconditionalUpdate = main.AllowUnconditionalUpdate;
    }

    /// <summary>The fields of the metadata that stay as they were, too.</summary>
    public virtual IReadOnlyList<string> KeptMetadata { get; init; } = [];

    /// <summary>The fields of the status that this subresource makes nobody the manager of.</summary>
    public virtual FieldSet Unowned => FieldSet.Empty;

    public override void Default(JsonObject document) => _main.Default(document);

    public override void PrepareForUpdate(JsonObject document, JsonObject old)
    {
        foreach (var field in document.Select(f => f.Key).Union(old.Select(f => f.Key)).ToList())
        {
            if (field is not ("status" or "metadata" or "apiVersion" or "kind"))
                document.CarryOver(field, old);
        }
        foreach (var field in KeptMetadata)
            document.Metadata.CarryOver(field, old.Metadata);
    }

    public override bool HoldsBackDeletion(JsonObject document) => _main.HoldsBackDeletion(document);

    /// <summary>Rules for the status itself belong in <c>Check</c>, which is ratcheted. An override adds those for its changes.</summary>
    protected override void CheckUpdate(Field document, JsonObject old) => document.Ratcheted(old, Check);
}
