using System.Net;
using Ballast.Admin.Hosts;
using Ballast.Admin.Pki;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Admin.Certificates;

/// <summary>The names in the certificate of a host's API server or etcd, which reload it without a restart.</summary>
/// <param name="which"><c>apiserver</c>, <c>etcd-server</c> or <c>etcd-peer</c>.</param>
internal sealed class ServerCertificate(string which, Host host, TimeProvider time)
{
    /// <summary>Upstream's API server looks at its certificate once a minute, if it misses the change.</summary>
    private static readonly TimeSpan UntilReloaded = TimeSpan.FromSeconds(90);

    public string Path => host.Paths.Pki(Serving.File + ".crt");

    private HostCertificate Serving => HostCertificate.All.Single(certificate => certificate.Name == which);

    private string Pem => Serving.Read(host.Paths)!.CertificatePem;

    public bool CanBeIssued => File.Exists(host.Paths.Pki(Serving.Authority + ".key"));

    public IReadOnlyList<string> Missing(IEnumerable<string> names)
    {
        using var current = HostCertificate.Parse(Pem, Serving.Name);
        return [.. names.Where(name => !current.MatchesHostname(name, allowCommonName: false))];
    }

    /// <param name="retired">Those among them that name the host itself stay, and so does all that an external CA has issued.</param>
    public async Task EnsureAsync(IEnumerable<string> names, IEnumerable<string> retired, CancellationToken cancel)
    {
        using var held = await CertificateRenewal.LockAsync(host.Paths, time, cancel);
        var missing = Missing(names);
        List<string> surplus = CanBeIssued ? [.. retired.Except(Missing(retired)).Except([host.Name, $"{host.Address}"])] : [];
        if (missing.Count + surplus.Count == 0)
            return;
        using var current = HostCertificate.Parse(Pem, Serving.Name);
        using var ca = CertificateAuthority.Load(host.Paths.Pki(Serving.Authority));
        Serving.Replace(host.Paths, ca.Reissue(current, time, missing, surplus), time);
    }

    /// <exception cref="ClusterException">The API server is not ready under one of these names in time.</exception>
    public async Task AwaitServedAsync(IEnumerable<string> names, int port, CancellationToken cancel)
    {
        var readyz = new Uri($"https://{new IPEndPoint(host.Address, port)}/readyz");
        var poll = new Poll(TimeSpan.FromMilliseconds(250), UntilReloaded, time);
        foreach (var name in names)
        {
            using var http = Readyz.TrustingClient(host.Paths.Pki("ca.crt"));
            // The certificate is checked against this name.
            http.DefaultRequestHeaders.Host = name.WithPort(port);
            while (!await Readyz.AnswersAsync(http, readyz, cancel))
            {
                if (!await poll.NextAsync(cancel))
                    throw new ClusterException($"its API server was not ready with a certificate for {name} {poll.Within}")
                    {
                        Hint = $"see {host.Paths.LogHint("kube-apiserver")}",
                    };
            }
        }
    }
}
