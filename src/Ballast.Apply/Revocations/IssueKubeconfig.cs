using Ballast.Admin;
using Ballast.Admin.Certificates;
using Ballast.Admin.Kubeconfigs;
using Ballast.Admin.Pki;
using Ballast.Apply.Agent;
using Ballast.Client;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Revocations;
using Ballast.ComponentBase.Waiting;
using k8s.Models;

namespace Ballast.Apply.Revocations;

public sealed record IssuedKubeconfig(string Text, ClientCertificate Certificate);

/// <summary>Signs with the CA's key. So it needs no API, and the certificate outlives the revocation of any other.</summary>
internal sealed record IssueKubeconfig(string User, string[] Groups, TimeSpan Lifetime) : Request<IssuedKubeconfig>
{
    private static readonly TimeSpan RecordTimeout = TimeSpan.FromSeconds(15);

    internal override bool WaitsForOthers => false;

    protected override async Task<IssuedKubeconfig> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        if (!File.Exists(agent.Paths.Pki("ca.key")))
            throw new ClusterException($"{agent.Paths.Pki("ca.key")} is not there: if the CA is external, have it issue the certificate");
        using var ca = CertificateAuthority.Load(agent.Paths.Pki("ca"));
        var pair = ca.Issue(
            new(User)
            {
                Client = true,
                Organizations = Groups,
                Lifetime = Lifetime,
            },
            KeyAlgorithm.EcdsaP256,
            agent.Time
        );
        using var certificate = HostCertificate.Parse(pair.CertificatePem, User);
        var caPem = await File.ReadAllTextAsync(agent.Paths.Pki("ca.crt"), cancel);
        var portable = Like(agent.Paths.Kubeconfig("admin.conf"));
        var issued = new IssuedKubeconfig(portable.Text(caPem, pair), ClientCertificate.Of(certificate));

        if (!await TryRecordAsync(agent, Like(agent.DirectKubeconfig).Text(caPem, pair), issued.Certificate.Id, cancel))
            agent.Steps.Warn("the API has not recorded the certificate: until it is used, only its file can name it for a revocation");
        return issued;
    }

    private Kubeconfig Like(string path)
    {
        var kubeconfig = new KubeconfigDocument(ConfigurationFile.Read(path));
        var server = KubeconfigDocument.Server(kubeconfig.CurrentCluster);
        kubeconfig.Root.File.Check(problems => new ClusterException(problems));
        return new(server!.GetLeftPart(UriPartial.Authority), kubeconfig.Entries("cluster").First().Name, User)
        {
            TlsServerName = kubeconfig.CurrentCluster["tls-server-name"].Text(),
        };
    }

    /// <summary>An API server records a certificate at its first use.</summary>
    private static async Task<bool> TryRecordAsync(HostAgent agent, string kubeconfig, string id, CancellationToken cancel)
    {
        var folder = Directory.CreateTempSubdirectory("ballast-kubeconfig-");
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        deadline.CancelAfter(RecordTimeout);
        try
        {
            var path = Path.Combine(folder.FullName, "user.conf");
            AtomicFile.Write(path, kubeconfig, AtomicFile.Secret, syncs: false);
            using var user = ClientFactory.Create(path, "ballast");
            using var admin = agent.Api();
            await user.GetAsync<VersionInfo>("version", deadline.Token);
            return await new Poll(TimeSpan.FromMilliseconds(200), RecordTimeout, agent.Time).UntilAsync(
                async () => (await ListRecordedCertificates.FindAsync(admin, deadline.Token))?.Any(one => one.Id == id) == true,
                cancel
            );
        }
        catch (Exception unavailable) when (unavailable.IsApiFailure || unavailable is OperationCanceledException)
        {
            cancel.ThrowIfCancellationRequested();
            return false;
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}

public static class KubeconfigIssuer
{
    /// <exception cref="ClusterException">No control plane can sign.</exception>
    public static async Task<IssuedKubeconfig> IssueAsync(
        this HostAgents hosts,
        string user,
        string[] groups,
        TimeSpan lifetime,
        CancellationToken cancel
    )
    {
        var (issued, problem) = await HostAgents.AskAnyAsync(hosts.All, new IssueKubeconfig(user, groups, lifetime), cancel);
        return issued ?? throw new ClusterException(problem!);
    }
}
