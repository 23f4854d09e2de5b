using Ballast.Admin.Certificates.Rotation;
using Ballast.Admin.Setup;
using Ballast.Client;
using Ballast.ComponentBase.PodEncryption;

namespace Ballast.Admin.Status;

/// <summary>The changes that a command has begun and not finished. It may still be running.</summary>
internal static class UnfinishedChanges
{
    private static Problem LostWireGuard =>
        new(
            HealthChecks.ControlPlanes,
            $"nodes encrypt pod traffic, but the ConfigMap {ClusterObjects.ConfigurationName} does not say so",
            "a node that joins would be cut off",
            "ballast apply -f FILE, with networks.encryption set"
        );

    public static async Task<IReadOnlyList<Problem>> FindAsync(ApiClient api, string flags, CancellationToken cancel)
    {
        List<Problem> found = [];
        try
        {
            if (await MaintenanceRecord.FindAsync(api, cancel) is { } run)
                found.Add(Of($"a {run.Command}", $"it has {NodeProblems.Some([.. run.Left.Keys])} left", $"{run.Command} -f FILE"));
            var settings = await ClusterObjects.FindMapAsync(api, cancel);
            if (WireGuardApi.StageIn(settings?.Data) is WireGuardStage.Accept or WireGuardStage.Send)
                found.Add(Of("a change of networks.encryption", "pod traffic may not be encrypted", "apply -f FILE"));
            if (await LostSettings.WireGuardAsync(api, settings, cancel) is not null)
                found.Add(LostWireGuard);
            if (await new RotationRecord(api).FindAsync(cancel) is not null)
                found.Add(Of("a rotation of the CAs", "", $"certs rotate-ca{flags}"));
            foreach (var kind in new[] { RotationKind.Secrets, RotationKind.ServiceAccounts, RotationKind.Backups })
            {
                if (await new RotationRecord(api, kind).FindIdAsync(cancel) is not null)
                    found.Add(Of($"a rotation of {kind.Subject}", "", kind.Command + flags));
            }
        }
        catch (ClusterException damaged)
        {
            found.Add(new(HealthChecks.ControlPlanes, damaged.Message));
        }
        return found;
    }

    /// <summary>
    /// While etcd moves to hosts of its own, or back, some members are on control planes and some are not. One member without a Node may
    /// also be a control plane whose Node was deleted.
    /// </summary>
    /// <param name="members">Without the witnesses.</param>
    public static IEnumerable<Problem> OfEtcd(bool isStacked, IEnumerable<EtcdMemberStatus> members, IEnumerable<HostStatus> hosts)
    {
        var planes = hosts.Where(h => h is { Role: "control-plane", Node.Length: > 0 }).Select(h => h.Address).ToHashSet();
        var onPlanes = members.ToLookup(m => planes.Contains(new Uri(m.Endpoint).DnsSafeHost), m => m.Name);
        if (onPlanes[true].Any() && onPlanes[false].Count() > (isStacked ? 1 : 0))
            yield return Of(
                "a move of etcd",
                $"it is {(isStacked ? "stacked" : "external")}, but has members on {NodeProblems.Some([.. onPlanes[!isStacked]])}",
                "apply -f FILE"
            );
    }

    private static Problem Of(string change, string evidence, string command) =>
        new(HealthChecks.ControlPlanes, $"{change} is not finished", evidence, $"ballast {command}") { IsUnfinishedChange = true };
}
