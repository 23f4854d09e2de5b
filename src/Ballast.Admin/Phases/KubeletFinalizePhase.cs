using System.Text.RegularExpressions;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Phases;

/// <summary>
/// Points the kubelet's kubeconfig at the certificate that the kubelet renews itself, once there is one:
/// <c>pki/kubelet-client-current.pem</c>. Ballast's kubelet also does so when it renews.
/// </summary>
internal sealed class KubeletFinalizePhase : IPhase
{
    public string Name => "kubelet-finalize";

    public string Title => "Let the kubelet renew its certificate";

    public IReadOnlyList<IPhase> Subphases =>
        [new Subphase("enable-client-cert-rotation", Title, Writes, (context, cancel) => RunAsync(context, cancel))];

    public IEnumerable<string> Writes(PhaseContext context) => [context.Paths.Kubeconfig("kubelet.conf")];

    public Task<string> RunAsync(PhaseContext context, CancellationToken cancel)
    {
        var file = context.Paths.Kubeconfig("kubelet.conf");
        var certificate = context.Paths.KubeletClientPair;
        if (!File.Exists(file) || !File.Exists(certificate))
            return Task.FromResult("it has not renewed one yet");
        var text = File.ReadAllText(file);
        var named = new[] { "client-certificate", "client-key" }.Aggregate(text, (all, field) =>
            Regex.Replace(
                all,
                $"^(?<indent>[ -]*){field}(-data)?:.*$",
                m => $"{m.Groups["indent"].Value}{field}: {certificate}",
                RegexOptions.Multiline
            )
        );
        if (named != text)
            AtomicFile.Write(file, named, AtomicFile.Secret);
        return Task.FromResult(certificate);
    }
}
