using System.Globalization;

namespace Ballast.Admin.LoadBalancers;

/// <summary>
/// The <c>haproxy.cfg</c> of a load balancer for API servers: TLS passes through, only servers whose <c>/readyz</c> is
/// green get connections.
/// </summary>
/// <param name="Bind">ADDRESS:PORT that clients connect to; <c>*:6443</c> for all addresses.</param>
/// <param name="StatusBind">ADDRESS:PORT of <c>/readyz</c>, <c>/metrics</c> and the stats page; plain HTTP.</param>
/// <param name="CertificateAuthority">The file of the cluster's CA.</param>
/// <param name="Servers">Name and HOST:PORT of each API server.</param>
public sealed record HAProxyConfig(
    string Bind,
    string StatusBind,
    string CertificateAuthority,
    IReadOnlyList<(string Name, string Address)> Servers
)
{
    /// <summary>The backend name for ready servers.</summary>
    public const string Ready = "kube-apiservers";

    /// <summary>The backend name for servers that are ready or draining. It holds the connections.</summary>
    public const string Serving = "kube-apiservers-serving";

    /// <summary>The backend name for servers that accept connections.</summary>
    public const string Alive = "kube-apiservers-alive";

    /// <summary>
    /// Whether Debian's service runs it. If so, it logs to syslog, drops root privileges and has an admin socket. Otherwise it is a daemon
    /// on an <c>up</c> host and logs server state changes to that host's log.
    /// </summary>
    public bool IsService { get; init; } = true;

    /// <summary>How long replaced processes may keep serving their connections; null for no limit.</summary>
    public TimeSpan? HardStopAfter { get; init; }

    /// <summary>HOST:PORT with a name or an IPv4 address.</summary>
    public static bool IsServer(string text) =>
        text.LastIndexOf(':') is var colon and > 0
        && Uri.CheckHostName(text[..colon]) is (UriHostNameType.Dns or UriHostNameType.IPv4)
        && int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port)
        && port is > 0 and <= 65535;

    /// <summary>Renders the file.</summary>
    public string Render() =>
        $"""
            # A load balancer for Kubernetes API servers. Check it with: haproxy -c -f haproxy.cfg
            global
            {Process}{(
                HardStopAfter is { } limit
                    ? string.Create(CultureInfo.InvariantCulture, $"\n    hard-stop-after {limit.TotalSeconds:0}s")
                    : ""
            )}

            defaults
                mode tcp
                log global
                option tcplog
                option dontlognull
                option redispatch 1
                retries 3
                timeout connect 2s
                timeout check 2s
                # A watch may say nothing for minutes and an exec for hours; who is dead is found otherwise (keep-alive, tcp-ut).
                timeout client 4h
                timeout server 4h
                timeout client-fin 30s
                timeout queue 10s
                option clitcpka
                option srvtcpka

            frontend kube-apiserver
                bind {Bind}
                # A server that is not ready is still better than none: without a quorum each still answers reads.
                use_backend {Alive} if {"{"} nbsrv({Ready}) eq 0 {"}"} or {"{"} nbsrv({Serving}) eq 0 {"}"}
                default_backend {Serving}

            # Only finds out which servers are ready for new connections.
            backend {Ready}
                option httpchk GET /readyz
                http-check expect status 200
                default-server inter 1s fastinter 500ms downinter 1s rise 1 fall 2 {TlsCheck}
            {Lines(s => $"server {s.Name} {s.Address}")}

            # A server that is not ready keeps its connections for 10 to 18 s, so it can shut down gracefully.
            # Then they are closed. Otherwise, its clients would never leave a server that is cut off from etcd.
            backend {Serving}
                balance leastconn
                option httpchk GET /readyz
                http-check expect status 200
                default-server inter 2s fastinter 5s downinter 1s rise 1 fall 3 on-marked-down shutdown-sessions tcp-ut 10s {TlsCheck}
            {Lines(s => $"server {s.Name} {s.Address}")}
                acl degraded nbsrv({Ready}) lt {Servers.Count}
            {ReadyServersOnly}

            # Servers that take connections at all. Who does not is dead: what was open there is closed, so that clients go elsewhere.
            backend {Alive}
                balance leastconn
                default-server inter 2s rise 1 fall 2 tcp-ut 10s check on-marked-down shutdown-sessions
            {Lines(s => $"server {s.Name} {s.Address}")}

            frontend status
                mode http
                option httplog
                option dontlog-normal
                timeout client 10s
                timeout http-request 5s
                bind {StatusBind}
                monitor-uri /readyz
                monitor fail if {"{"} nbsrv({Ready}) eq 0 {"}"} {"{"} nbsrv({Alive}) eq 0 {"}"}
                http-request use-service prometheus-exporter if {"{"} path /metrics {"}"}
                stats enable
                stats show-legends
                stats uri /

            """;

    private string TlsCheck => $"check check-ssl verify required ca-file {CertificateAuthority} check-sni kubernetes verifyhost kubernetes";

    /// <summary>A coin is tossed for each ready server, and the last one gets the rest. That is fair for two out of three.</summary>
    private string ReadyServersOnly =>
        string.Join(
            '\n',
            Servers.Select(s => UseIfReady(s.Name) + " { rand(2) eq 0 }").Concat(Servers.Reverse().Select(s => UseIfReady(s.Name)))
        );

    private string Process =>
        IsService
            ? """
                    log /dev/log local0
                    user haproxy
                    group haproxy
                    stats socket /run/haproxy/admin.sock mode 660 level admin
                """
            : """
                    log stdout format raw local0 notice
                """;

    private static string UseIfReady(string server) => $"    use-server {server} if degraded {{ srv_is_up({Ready}/{server}) }}";

    private string Lines(Func<(string Name, string Address), string> line) => string.Join('\n', Servers.Select(s => "    " + line(s)));
}
