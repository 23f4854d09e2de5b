namespace Ballast.Admin.Status;

/// <summary>What every control plane runs.</summary>
public static class ControlPlaneComponents
{
    private static readonly string[] All = ["kube-apiserver", "kube-controller-manager", "kube-scheduler"];

    public static IEnumerable<string> MissingOn(HostStatus host) =>
        host.Role == "control-plane" ? All.Except(host.Components.Select(c => c.Name)) : [];
}
