using Ballast.ComponentBase.Commands;

namespace Ballast.Etcd;

/// <summary>Client URLs, as a flag gives them.</summary>
public static class EtcdUrls
{
    /// <exception cref="UsageException">One is no URL.</exception>
    public static IReadOnlyList<Uri> Parse(string flag, IEnumerable<string> servers) =>
        [
            .. servers.Select(server =>
                Uri.TryCreate(server, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https"
                    ? uri
                    : throw new UsageException($"--{flag}: \"{server}\" is not a URL like https://ADDRESS:2379")
            ),
        ];
}
