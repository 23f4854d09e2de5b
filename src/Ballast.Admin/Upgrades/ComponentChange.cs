using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Ballast.Admin.Hosts;
using Ballast.ComponentBase.ClusterDns;

namespace Ballast.Admin.Upgrades;

/// <summary>How an upgrade changes one component of a host.</summary>
/// <param name="Host">Where it runs.</param>
/// <param name="Component"><c>kube-apiserver</c>, <c>kubelet</c> …</param>
/// <param name="Current">Its version now; empty if it cannot be determined.</param>
/// <param name="Target">Its version afterwards.</param>
/// <param name="Differences">What else changes: the program, flags. Empty if it stays as it is.</param>
public sealed record ComponentChange(
    string Host,
    string Component,
    string Current,
    string Target,
    [property: JsonIgnore] IReadOnlyList<HostChange> Differences
)
{
    public IReadOnlyList<string> Changes => [.. Differences.Select(difference => difference.Text)];

    public bool IsNeeded => Changes.Count > 0 || (Current.Length > 0 && Current != Target);

    /// <summary>The DNS settings are in no host's files, so they get a row of their own if they change.</summary>
    internal static IEnumerable<ComponentChange> OfDns(DnsSettings current, DnsSettings wanted)
    {
        var before = current.ToJson();
        var after = wanted.ToJson();
        var changes =
            from name in before.Concat(after).Select(setting => setting.Key).Distinct()
            where !JsonNode.DeepEquals(before[name], after[name])
            select after[name] is null ? $"{name} removed"
            : before[name] is null ? $"{name} added"
            : $"{name} changed";
        return current == wanted
            ? []
            :
            [
                new(
                    "(all)",
                    DnsSettings.Field,
                    "",
                    "",
                    [.. changes.DefaultIfEmpty("invalid settings removed").Select(text => new HostChange(ChangeKind.Setting, text))]
                ),
            ];
    }
}
