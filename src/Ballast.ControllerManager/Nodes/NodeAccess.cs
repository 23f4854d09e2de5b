using Ballast.Client;
using Ballast.Client.Nodes;
using Ballast.Client.Remediation;

namespace Ballast.ControllerManager.Nodes;

/// <summary>What it takes, beyond a controller's own role, to give up on a node early.</summary>
/// <param name="Manager">The controller manager's own client. It may list leases.</param>
internal sealed record NodeAccess(ApiClient Manager, IKubelets Kubelets, IRemediationGate Gate, string Kubeconfig)
{
    /// <summary>Has the command that powers a machine off, or the CA of the webhook.</summary>
    public string FencingFolder => Path.Combine(Path.GetDirectoryName(Path.GetFullPath(Kubeconfig))!, "fencing");
}
