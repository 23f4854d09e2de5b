using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Flags;
using Ballast.ComponentBase.Serving;

namespace Ballast.Client.Access;

/// <summary>Upstream's flags for who may read the metrics of a scheduler or controller manager.</summary>
public sealed class DelegatedAccessFlags(FlagSet flags)
{
    private readonly Flag<string> _clientCa = flags.String("client-ca-file", "", "The CA whose client certificates identify callers.");
    private readonly Flag<string> _authentication = flags.String(
        "authentication-kubeconfig",
        "",
        "A kubeconfig that may create TokenReviews. Without it, bearer tokens are refused."
    );
    private readonly Flag<string> _authorization = flags.String(
        "authorization-kubeconfig",
        "",
        "A kubeconfig that may create SubjectAccessReviews. Without it, only administrators and system:monitoring can read /metrics."
    );

    /// <param name="kubeconfig">The component's own. The flags usually name the same file.</param>
    /// <param name="client">Its client, without a fence. It is shared in that case; other clients last as long as the process.</param>
    /// <exception cref="UsageException">A file cannot be used.</exception>
    public DelegatedAccess Create(string kubeconfig, ApiClient client, ComponentContext context)
    {
        var authority = _clientCa.Value.Length == 0 ? null : CertificateAuthorities.FromFlag(_clientCa.Name, _clientCa.Value, context);
        return new(authority, Connect(_authentication), Connect(_authorization), context);

        ApiClient? Connect(Flag<string> flag) =>
            flag.Value.Length == 0 ? null
            : flag.Value == kubeconfig ? client
            : ClientFactory.FromFlag(flag.Name, flag.Value, client.UserAgent);
    }
}
