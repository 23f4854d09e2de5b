using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Phases;
using Ballast.Admin.Setup;
using Ballast.Admin.Tokens;

namespace Ballast.Apply.Agent;

/// <summary>Makes what hosts need to join.</summary>
/// <param name="WithCertificates">Also uploads what control planes share.</param>
internal sealed record InviteHosts(bool WithCertificates) : Request<JoinTicket>
{
    /// <summary>As long as the uploaded certificates are kept. It matters only if the token is never revoked.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromHours(2);

    protected override async Task<JoinTicket> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        using var api = agent.Api();
        var cluster = await ClusterObjects.ConfigurationAsync(api, cancel);
        var token = BootstrapToken.Generate() with { Description = "For the hosts that ballast apply adds", Lifetime = Lifetime };
        var key = WithCertificates ? CertificateKey.Generate() : null;
        using var context = new PhaseContext(cluster, HostIdentity.Read(agent.Paths), new(), agent.Program, agent.Steps, agent.Time)
        {
            Tokens = [token],
            CertificateKey = key,
        };
        foreach (var phase in new[] { "bootstrap-token", "upload-certs" })
            await HostPhases.Find(HostPhases.Init, phase).RunAsync(context, cancel);
        return new(cluster.ControlPlaneEndpoint, token.Text, PublicKeyPin.OfFile(agent.Paths.Pki("ca.crt")), key?.Text);
    }
}

internal sealed record RevokeToken(string Id) : Request<bool>
{
    protected override async Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        using var api = agent.Api();
        return await new BootstrapTokenSecrets(api, agent.Time).DeleteAsync(Id, cancel);
    }
}
