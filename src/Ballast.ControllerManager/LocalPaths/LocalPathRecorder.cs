using System.Text.Json.Nodes;
using Ballast.Client;
using Ballast.Client.Informers;
using Ballast.Client.Volumes;
using k8s.Models;

namespace Ballast.ControllerManager.LocalPaths;

/// <summary>
/// Moves a kubelet's note that it has made a volume's folder from the Node to the volume, where it outlasts the Node. The note leaves the
/// Node only afterwards, so one of the two always has it.
/// </summary>
internal sealed class LocalPathRecorder : ObjectController<V1Node>
{
    private readonly Store<V1PersistentVolume> _volumes;

    public LocalPathRecorder(ControllerContext context)
        : base(context, "local_path_nodes", workers: 1) =>
        _volumes = WakeOn<V1PersistentVolume>(volume => NodeOf(volume) is { } node ? [new ObjectKey("", node)] : []).Store;

    private protected override bool Concerns(V1Node? old, V1Node now) => NotesOf(now).Any();

    private protected override async Task SyncAsync(V1Node node, CancellationToken cancel)
    {
        JsonObject done = [];
        foreach (var note in NotesOf(node))
        {
            // The cache may not have a volume yet, so the note of an unknown one stays. Only its own node speaks for a volume.
            if (_volumes.Get("", note[LocalPath.CreatedOnNodeAnnotation.Length..]) is not { } volume || NodeOf(volume) != node.Name())
                continue;
            if (volume.GetAnnotation(LocalPath.CreatedAnnotation) is null)
                await Context
                    .Client.Resources<V1PersistentVolume>()
                    .UpdateAsync(volume with { Metadata = volume.Metadata.With(LocalPath.CreatedAnnotation, "true") }, cancel);
            done[note] = null;
        }
        if (done.Count > 0)
            await Client.MergePatchAsync(
                null,
                node.Name(),
                new JsonObject { ["metadata"] = new JsonObject { ["annotations"] = done } },
                cancel
            );
    }

    private static string? NodeOf(V1PersistentVolume volume) => volume.GetAnnotation(StorageAnnotations.SelectedNode);

    private static IEnumerable<string> NotesOf(V1Node node) =>
        node.Annotations()?.Keys.Where(key => key.StartsWith(LocalPath.CreatedOnNodeAnnotation, StringComparison.Ordinal)) ?? [];
}
