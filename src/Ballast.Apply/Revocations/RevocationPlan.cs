using Ballast.Admin;
using Ballast.Admin.Certificates;
using Ballast.Admin.LoadBalancers;
using Ballast.ComponentBase.Revocations;

namespace Ballast.Apply.Revocations;

/// <summary>All that a revocation does. It is made without I/O, but for the file that was named.</summary>
/// <param name="Certificates">Those that were named, and their descendants.</param>
/// <param name="Warnings">Who else loses access, and what stays open.</param>
public sealed record RevocationPlan(IReadOnlyList<ListedCertificate> Certificates, IReadOnlyList<string> Warnings)
{
    private static readonly string[] Administrators = ["kubernetes-admin", "kubernetes-super-admin"];
    private static readonly string[] Components =
    [
        "system:kube-controller-manager",
        "system:kube-scheduler",
        "kube-apiserver-kubelet-client",
        "ballast:backup-controller",
    ];

    /// <summary>Unrecorded certificates of the named user are revoked too, if they were valid before this.</summary>
    public DateTimeOffset? ValidBefore => Entries.Max(entry => entry.ValidBefore);

    /// <summary>The hosts' files that get new certificates first.</summary>
    public IReadOnlyList<string> Renewed => [.. Renewals.Select(held => $"{held}")];

    /// <summary>Null if the API has not told.</summary>
    public RemainingAccess? Remaining { get; init; }

    internal IReadOnlyList<Revocation> Entries { get; private init; } = [];

    internal IReadOnlyList<HeldCertificate> Renewals { get; private init; } = [];

    /// <summary>A command reads its kubeconfig when it starts, but a component needs time to notice.</summary>
    internal bool RenewsComponents => Renewals.Any(held => !Administrators.Contains(held.Certificate.User));

    /// <exception cref="ClusterException">The target is unknown, or the control plane would be locked out.</exception>
    internal static RevocationPlan For(RevocationTarget target, CertificateInventory inventory)
    {
        var named = target.FindIn(inventory);
        var set = RevocationSet
            .Empty.With(named.Concat(inventory.Replaced).Select(Entry))
            .With(target.User is { } user ? [Revocation.OfOlder(user, inventory.Now)] : []);
        var reached = set.Reaches([.. inventory.Known.UnionBy(named, one => one.Id)]);
        set = set.With(reached.Select(Entry));
        var renewals = inventory.Held.Where(held => set.Covers(held.Certificate)).ToList();
        // Of a certificate that a host in reach holds, the holder is known.
        var unplaced = named
            .ExceptBy(renewals.Select(held => held.Certificate).Concat(inventory.Replaced).Select(one => one.Id), one => one.Id)
            .Select(one => one.User)
            .Append(target.User)
            .ToHashSet();

        RefuseLockOut(renewals, unplaced, inventory);
        var listed = inventory.List(reached);
        return new(listed, [.. WarningsOf(listed, renewals, unplaced, inventory), .. Spared(named, set, inventory)])
        {
            Entries = set.Entries,
            Renewals = renewals,
        };

        Revocation Entry(ClientCertificate certificate) => Revocation.Of(certificate, inventory.Now);
    }

    /// <summary>The named file may have been renewed since it leaked.</summary>
    private static IEnumerable<string> Spared(IReadOnlyList<ClientCertificate> named, RevocationSet set, CertificateInventory inventory) =>
        from other in inventory.List(inventory.Known.Where(one => !set.Covers(one) && named.Any(own => own.User == one.User)))
        where other is { Status: CertificateInventory.Valid, HeldBy: [] }
        group other.Serial by other.User into user
        select $"{user.Key} keeps other certificates, which --user would revoke too: {string.Join(", ", user)}";

    private static void RefuseLockOut(List<HeldCertificate> renewals, HashSet<string?> unplaced, CertificateInventory inventory)
    {
        if (renewals.Where(held => !held.IsRenewable).ToList() is [_, ..] external)
            throw new ClusterException(
                $"{string.Join(", ", external)} would be locked out, and the CA's key is not there; nothing was changed"
            )
            {
                Hint = "put new certificates from your CA there, then revoke the old ones by --serial",
            };
        // A machine that is off may go by its address.
        var absent = inventory.Unreached is []
            ? []
            : inventory.ControlPlanes.Except(inventory.Held.Select(held => held.Host)).Union(inventory.Unreached);
        var endangered = unplaced.Overlaps(Components)
            ? inventory.Unreached
            : [.. absent.Where(host => unplaced.Contains(RevocationTarget.NodePrefix + host))];
        if (endangered.Count > 0)
            throw new ClusterException(
                $"{string.Join(", ", endangered)} cannot be given a new certificate first, and may be locked out; nothing was changed"
            )
            {
                Hint =
                    "use -f, with all control planes running; or name the file on the host that has it; or first remove a host that is gone",
            };
    }

    private static IEnumerable<string> WarningsOf(
        IReadOnlyList<ListedCertificate> listed,
        List<HeldCertificate> renewals,
        HashSet<string?> unplaced,
        CertificateInventory inventory
    )
    {
        var losers = listed.Where(one => one is { Status: CertificateInventory.Valid, HeldBy: [] }).Select(one => one.User).ToHashSet();
        var placed = inventory.Held.Select(held => held.Certificate.User).ToHashSet();
        foreach (
            var node in inventory.Nodes.Where(node =>
                losers.Contains(RevocationTarget.NodePrefix + node) && !placed.Contains(RevocationTarget.NodePrefix + node)
            )
        )
            yield return $"if the node {node} uses one of these, it becomes NotReady until it is reset and joins again: drain it first";
        if (listed.Any(one => one.User.StartsWith(RevocationTarget.NodePrefix, StringComparison.Ordinal)))
            yield return "the tokens that these nodes got for their pods end too; a node with a new certificate replaces them";
        if (losers.Contains(FrontCredentials.User.CommonName))
            yield return "load balancers outside the cluster may need a new kubeconfig: ballast lb kubeconfig";
        if (renewals.Exists(held => held.Name == "prometheus-client"))
            yield return "a Prometheus that has a copy of prometheus-client.crt needs the new one, and its key";
        if (unplaced.Overlaps(Administrators) && inventory.Unreached.Count > 0)
            yield return $"commands on {string.Join(", ", inventory.Unreached)} may be refused until you run there: ballast certs renew all";
        if (renewals.Count > 0)
            yield return "whoever had root on a control plane also has the CAs' keys, and then only this helps: ballast certs rotate-ca";
        if (inventory.Recorded is null)
            yield return "this plan lacks what only the API knows: what was issued through these certificates is revoked too";
    }
}
