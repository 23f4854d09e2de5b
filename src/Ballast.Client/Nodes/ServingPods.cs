namespace Ballast.Client.Nodes;

/// <summary>The pods that a kubelet vouches for.</summary>
/// <param name="Uids">Null if it answers, but is too old to know the question. An upgrade must not cost such a node its pods.</param>
public sealed record ServingPods(IReadOnlySet<string>? Uids)
{
    public bool Contains(string uid) => Uids?.Contains(uid) != false;
}
