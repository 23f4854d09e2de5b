using System.Text.RegularExpressions;

namespace Ballast.Admin.Moves;

/// <summary>Where the hosts with an API server or an etcd member are to be.</summary>
/// <param name="Moved">The new address for each former one. No address is both.</param>
/// <param name="ApiServers">HOST:PORT of each, moved or not.</param>
/// <param name="Members">The address of each, moved or not.</param>
public sealed partial record NewAddresses(
    IReadOnlyDictionary<string, string> Moved,
    IReadOnlyList<string> ApiServers,
    IReadOnlyList<string> Members
)
{
    /// <summary>The file's endpoint, as HOST:PORT; null while the cluster answers.</summary>
    public string? Endpoint { get; init; }

    internal bool IsEndpoint(string address) => Endpoint is not null && new Uri($"https://{Endpoint}").DnsSafeHost == address;

    internal string Of(string address) => Moved.GetValueOrDefault(address, address);

    /// <summary>Only where a manifest or kubeconfig leads to one of them. The issuer of tokens may look the same, and is a name.</summary>
    internal string In(string text) => Server().Replace(text, found => Of(found.Value));

    [GeneratedRegex(
        @"(?<=(-urls|--initial-cluster|--etcd-servers|--backends|\.endpoint|server)(=|: )(\S*[/,\[""'])?)[0-9a-f.:]+(?=\]?:\d)",
        RegexOptions.ExplicitCapture
    )]
    private static partial Regex Server();
}
