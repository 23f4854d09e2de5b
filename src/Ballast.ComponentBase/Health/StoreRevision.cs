using System.Globalization;

namespace Ballast.ComponentBase.Health;

/// <summary>What etcd has just told an API server. That names it in its answers to <c>/readyz</c>, as <c>CLUSTER/REVISION</c>.</summary>
/// <param name="Cluster">The id of the etcd cluster. A restore makes another.</param>
public sealed record StoreRevision(ulong Cluster, long Revision)
{
    public const string Header = "Ballast-Etcd-Revision";

    public static StoreRevision? In(HttpResponseMessage response) =>
        response.Headers.TryGetValues(Header, out var values)
        && values.First().Split('/') is [var cluster, var revision]
        && ulong.TryParse(cluster, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var id)
        && long.TryParse(revision, CultureInfo.InvariantCulture, out var number)
            ? new(id, number)
            : null;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Cluster:x}/{Revision}");
}
