using Ballast.Admin.Pki;
using Ballast.Admin.Tokens;

namespace Ballast.Admin.Phases;

/// <summary>
/// Fetches the shared certificates for a joining control plane. They come from the cluster, unless all were copied here already or another
/// control plane is directly reachable.
/// </summary>
internal sealed class DownloadCertsPhase : IPhase
{
    public string Name => "download-certs";

    public string Title => "Get the shared certificates";

    public IEnumerable<string> Writes(PhaseContext context) => SharedOf(context).Select(f => f.Path);

    public async Task<string> RunAsync(PhaseContext context, CancellationToken cancel)
    {
        if (context.Neighbours is { } neighbours)
        {
            context.Files.Pki.CopyShared(neighbours.First, file =>
                context.IsControlPlane || file == "ca.crt" || file.StartsWith("etcd/", StringComparison.Ordinal)
            );
            return "";
        }
        var missing = SharedOf(context).Where(f => !File.Exists(f.Path)).Select(f => f.Path).ToList();
        // With an external CA there is no key to get, and the host has been given its own certificates.
        if (File.Exists(context.IsControlPlane ? context.Paths.Pki("apiserver.crt") : context.Paths.Kubeconfig("admin.conf")))
            missing.RemoveAll(ControlPlanePki.IsAuthorityKey);
        if (missing.Count == 0)
            return "they are already here";
        if (context.CertificateKey is not { } key)
        {
            throw new ClusterException(
                $"the certificates that all control planes share are not here ({missing[0]} is missing), and getting them needs "
                    + "--certificate-key",
                2
            )
            {
                Hint = "on a control plane: ballast token create --print-join-command, and ballast init phase upload-certs --upload-certs",
            };
        }
        using var api = TokenClient.Create(context.Discovered!, context.JoinToken!);
        await new UploadedCertificates(UploadedCertificates.Certificates, api, context.Time).DownloadAsync(
            [.. SharedOf(context).Where(f => !ControlPlanePki.IsAuthorityKey(f.Path))],
            [
                .. SharedOf(context).Where(f => ControlPlanePki.IsAuthorityKey(f.Path)),
                .. context.IsControlPlane ? context.Files.SharedWhereThere : [],
            ],
            key,
            cancel
        );
        return "";
    }

    /// <summary>A witness gets no key that would decrypt its data or sign tokens.</summary>
    private static IEnumerable<(string Key, string Path)> SharedOf(PhaseContext context) =>
        context.Files.Shared.Where(file => context.IsControlPlane || Path.GetFileName(file.Path) is "ca.crt" or "ca.key");
}
