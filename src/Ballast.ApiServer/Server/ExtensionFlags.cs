using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Flags;

namespace Ballast.ApiServer.Server;

/// <summary>The values of <see cref="ExtensionFlags"/>.</summary>
public sealed record ExtensionOptions(
    bool WebhookFailSafe = true,
    string ProxyClientCertFile = "",
    string ProxyClientKeyFile = "",
    bool RejectsRedirects = true
);

/// <summary>The flags about webhooks and extension API servers.</summary>
internal sealed class ExtensionFlags(FlagSet flags)
{
    private readonly Flag<string> _failSafe = flags.String(
        "webhook-fail-safe",
        "on",
        "on: requests that the cluster needs to recover, such as leases and node status, bypass an admission webhook that cannot be "
            + "reached. off: its failurePolicy applies to them too, as upstream."
    );
    private readonly Flag<string> _certificate = flags.String(
        "proxy-client-cert-file",
        "",
        "Client certificate for extension API servers. The CA in --requestheader-client-ca-file must have signed it."
    );
    private readonly Flag<string> _key = flags.String("proxy-client-key-file", "", "Private key for --proxy-client-cert-file.");
    private readonly Flag<bool> _rejectsRedirects = flags.Bool(
        "aggregator-reject-forwarding-redirect",
        true,
        "Answer 502 if an extension API server redirects. A client would follow with its credentials."
    );

    /// <exception cref="UsageException">Names the flag that is wrong.</exception>
    public ExtensionOptions ToOptions() =>
        _failSafe.Value is "on" or "off"
            ? new(_failSafe.Value == "on", _certificate.Value, _key.Value, _rejectsRedirects.Value)
            : throw new UsageException($"--webhook-fail-safe must be on or off, not \"{_failSafe.Value}\"");
}
