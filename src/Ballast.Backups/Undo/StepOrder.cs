using Ballast.ApiMachinery.Objects;

namespace Ballast.Backups.Undo;

/// <summary>Which objects must be back before another is written.</summary>
internal sealed class StepOrder
{
    private readonly Dictionary<ObjectId, UndoStep> _created;
    private readonly ILookup<string, UndoStep> _dataByOwner;
    private readonly ILookup<string, UndoStep> _claimsByNamespace;

    public StepOrder(IEnumerable<UndoStep> plan)
    {
        _created = plan.Where(step => step.Action == UndoAction.Create).ToDictionary(step => step.Item.Id);
        _dataByOwner = _created
            .Values.Where(IsData)
            .SelectMany(step => step.Item.Owners, (step, owner) => (step, owner))
            .ToLookup(p => $"{p.owner["uid"]}", p => p.step);
        _claimsByNamespace = _created.Values.Where(step => step.Item.Kind == RestoredForm.Claim).ToLookup(step => step.Namespace);
    }

    /// <summary>Its namespace and definition; and what its controller would make anew, as an empty claim or another password.</summary>
    public IEnumerable<UndoStep> Before(UndoStep step) =>
        new ObjectId[] { new("Namespace", null, step.Namespace), new(ApiResource.Definition, null, step.Item.Resource.Name) }
            .Select(_created.GetValueOrDefault)
            .OfType<UndoStep>()
            .Concat(IsData(step) || step.Item.Kind == "Namespace" ? [] : _dataByOwner[step.Item.Document.Uid])
            .Concat(step.Item.Kind == "StatefulSet.apps" ? _claimsByNamespace[step.Namespace] : []);

    private static bool IsData(UndoStep step) => step.Item.Kind is "Secret" or "ConfigMap" or RestoredForm.Claim;
}
