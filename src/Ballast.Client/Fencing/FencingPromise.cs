using System.Text.Json;
using Ballast.ApiMachinery.Serialization;
using Ballast.Client.Nodes;
using k8s.Models;

namespace Ballast.Client.Fencing;

/// <summary>
/// What a kubelet has written on its Node: these pods stop by <see cref="FencingTimes.Reset"/> after its last permit, and start again only
/// once another promise has replaced this one. A permit is a renewal of its Lease, or the word of enough of these peers.
/// </summary>
/// <param name="Id">Makes every write a change, so that no earlier write can land after it.</param>
/// <param name="Pods">Their uids. None if it promises nothing.</param>
public sealed record FencingPromise(string Id, IReadOnlyList<KubeletAddress> Peers, IReadOnlyList<string> Pods)
{
    public const string Annotation = "ballast.dev/fencing-promise";

    /// <summary>
    /// The key of the taint by which its kubelet knows that it is fenced. Those up to 0.7 name none, and would overlook any key but
    /// <see cref="FencingMarks.OutOfService"/>: they would start pods again that already run elsewhere.
    /// </summary>
    public string Taint { get; init; } = FencingMarks.Fenced;

    /// <summary>How many peers must grant a permit: half of them, which is a majority with the node itself. Of three peers, two.</summary>
    public int GrantsNeeded => Math.Max(1, (Peers.Count + 1) / 2);

    /// <summary>How many peers must report that they have granted none, so that the rest are too few for a permit. Of three, two.</summary>
    public int ReportsNeeded => Peers.Count / 2 + 1;

    /// <summary>Null if it promises nothing.</summary>
    public static FencingPromise? Of(V1Node node) => Parse(node.GetAnnotation(Annotation));

    /// <summary>Null if it promises nothing, or is no promise.</summary>
    public static FencingPromise? Parse(string? text)
    {
        if (text is null)
            return null;
        Stored? stored;
        try
        {
            stored = JsonCodec.Web.Deserialize<Stored>(text);
        }
        catch (JsonException)
        {
            return null;
        }
        if (stored?.Id is null || stored.Peers is null || stored.Pods is null || stored.Pods.Length == 0)
            return null;

        // With a peer that is left out or counted twice, the majorities would be wrong.
        List<KubeletAddress> peers = [.. stored.Peers.Select(KubeletAddress.Parse).OfType<KubeletAddress>().DistinctBy(peer => peer.Node)];
        if (peers.Count != stored.Peers.Length || peers.Count > FencingMarks.MostPeers)
            return null;

        var taint = stored.Taint == FencingMarks.Fenced ? FencingMarks.Fenced : FencingMarks.OutOfService;
        return new FencingPromise(stored.Id, peers, stored.Pods) { Taint = taint };
    }

    public override string ToString() => JsonCodec.Web.Serialize(new Stored(Id, [.. Peers.Select(peer => $"{peer}")], [.. Pods], Taint));

    internal sealed record Stored(string? Id, string[]? Peers, string[]? Pods, string? Taint);
}
