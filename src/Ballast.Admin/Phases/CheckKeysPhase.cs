using Ballast.Admin.Certificates.Rotation;
using Ballast.Admin.Hosts;
using Ballast.Admin.Pki;
using Ballast.Client;

namespace Ballast.Admin.Phases;

/// <summary>With files from before a rotation, an API server would refuse all current tokens, and accept those of a leaked key.</summary>
internal sealed class CheckKeysPhase : IPhase
{
    public string Name => "check-keys";

    public string Title => "Check that this host has the cluster's service-account key";

    public IEnumerable<string> Writes(PhaseContext context) => [];

    public async Task<string> RunAsync(PhaseContext context, CancellationToken cancel)
    {
        if (context.Neighbours is not null || context.Cluster.ApiServerArguments.Any(flag => flag.Key == "service-account-key-file"))
            return "";
        using var api = ClientFactory.Create(context.Paths.Kubeconfig("admin.conf"), "ballast");
        var signing = (await api.FindAsync<KeysReport>(KeysReport.Path, cancel))?.ServiceAccounts.Writes;
        var accepted = PemText.Blocks(await File.ReadAllTextAsync(context.Paths.Pki("sa.pub"), cancel), "KEY");
        return signing is null || accepted.Select(ServiceAccountKeyFiles.IdOf).Contains(signing)
            ? ""
            : throw new ClusterException($"{context.Paths.Pki("sa.pub")} lacks the key that the cluster signs tokens with")
            {
                Hint =
                    "ballast status -f FILE names a control plane with old keys. "
                    + $"If it is this one, {ResetAdvice.For(context.Paths)}, and join again",
            };
    }
}
