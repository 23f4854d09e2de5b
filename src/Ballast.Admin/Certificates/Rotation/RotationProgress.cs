using k8s.Models;

namespace Ballast.Admin.Certificates.Rotation;

/// <summary>A host of a cluster in a rotation.</summary>
/// <param name="IsControlPlane">Whether it has the CAs' keys, as a witness does too.</param>
/// <param name="Done">The last stage that it has done; null for none.</param>
public sealed record RotationHost(string Name, bool IsControlPlane, RotationStage? Done)
{
    /// <summary>Its next stage; null if all are complete.</summary>
    public RotationStage? Next =>
        Done switch
        {
            null => RotationStage.AcceptBoth,
            RotationStage.DropOld => null,
            var done => done + 1,
        };

    /// <summary>Reads the progress that a node reports.</summary>
    /// <param name="id">The rotation ID. Progress from other rotations is ignored.</param>
    public static RotationHost Of(V1Node node, string id, RotationKind? kind = null) =>
        Of(node.Name(), node.IsControlPlane, node.Metadata.Annotations, id, kind);

    internal static RotationHost Of(
        string name,
        bool hasKeys,
        IDictionary<string, string>? annotations,
        string id,
        RotationKind? kind = null
    )
    {
        var said = annotations?.TryGetValue((kind ?? RotationKind.Authorities).DoneAnnotation, out var done) == true ? done.Split('.') : [];
        return new(name, hasKeys, said is [var rotation, var stage] && rotation == id ? RotationStages.Find(stage) : null);
    }

    /// <summary>The node's annotation value: <c>20261127T120000Z.reissue</c>.</summary>
    public static string Said(string id, RotationStage done) => $"{id}.{done.Name}";

    /// <summary>Whether this host, before it does its next stage, has to wait for another one.</summary>
    public bool WaitsFor(RotationHost other) =>
        other.Name != Name
        && (
            Next switch
            {
                null => other.Next is not null,
                RotationStage.AcceptBoth => false,
                // Control planes sign for the others: with the new CA when all of them have it.
                RotationStage.Reissue when !IsControlPlane && other.IsControlPlane => other.Done is null or RotationStage.AcceptBoth,
                var next => other.Done is null || other.Done < next - 1,
            }
        );
}

/// <summary>The rotation progress of a cluster's hosts.</summary>
/// <param name="Hosts">All current nodes.</param>
public sealed record RotationProgress(IReadOnlyList<RotationHost> Hosts)
{
    /// <summary>The first stage that some host has not completed; null if all are done.</summary>
    public RotationStage? Current => Hosts.Select(h => h.Next).Min();

    /// <summary>
    /// The hosts that still have to do <see cref="Current"/>, in order: control planes first, except that the very last host cleans up and
    /// must be a control plane.
    /// </summary>
    public IReadOnlyList<RotationHost> Left =>
        [
            .. Hosts
                .Where(h => Current is not null && h.Next == Current)
                .OrderBy(h => h.IsControlPlane == (Current == RotationStage.DropOld))
                .ThenBy(h => h.Name, StringComparer.Ordinal),
        ];

    /// <summary>The hosts that a host must wait for before its next stage.</summary>
    public IReadOnlyList<RotationHost> WaitedForBy(RotationHost host) => [.. Hosts.Where(host.WaitsFor)];
}
