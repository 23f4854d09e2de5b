using Ballast.Admin.EtcdQuorum;
using Ballast.Etcd;
using Grpc.Core;

namespace Ballast.Admin.Phases.Preflight;

/// <summary>
/// Checks that the files for an external etcd exist, and that each member responds and is recent enough. A control plane that joins gets
/// the files a little later.
/// </summary>
internal sealed class ExternalEtcdCheck : IPreflightCheck
{
    public async Task<IReadOnlyList<PreflightFinding>> RunAsync(PhaseContext context, CancellationToken cancel)
    {
        if (!context.IsControlPlane || context.Cluster.ExternalEtcd is not { } external)
            return [];
        var tls = external.On(context.Paths);
        var missing = new[] { tls.CaFile, tls.CertFile, tls.KeyFile }.Where(f => !File.Exists(f)).ToList();
        if (missing.Count > 0)
            return context.JoinToken is not null
                ? []
                :
                [
                    new(
                        "ExternalEtcdClientCertificates",
                        true,
                        $"{string.Join(", ", missing)} {(missing.Count == 1 ? "is" : "are")} missing: required to connect to etcd"
                    ),
                ];
        using var etcd = ClusterEtcd.Connect([.. external.Endpoints.Select(e => new Uri(e))], tls, context.Time);
        var findings = await Task.WhenAll(
            external.Endpoints.Select(async endpoint =>
                await ProblemAsync(etcd, endpoint, cancel) is { } problem
                    ? new PreflightFinding("ExternalEtcdVersion", true, $"the etcd member {endpoint} {problem}")
                    : null
            )
        );
        return [.. findings.OfType<PreflightFinding>()];
    }

    private static async Task<string?> ProblemAsync(EtcdClient etcd, string endpoint, CancellationToken cancel)
    {
        try
        {
            var status = await etcd.Maintenance.StatusAsync(new Uri(endpoint), cancel);
            return status.Leader == 0 ? "has no leader" : EtcdVersionCheck.Problem(status.Version);
        }
        catch (Exception unavailable) when (unavailable is EtcdException or RpcException)
        {
            return $"does not answer: {unavailable.Message}";
        }
    }
}
