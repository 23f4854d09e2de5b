using Ballast.Client;
using k8s.Models;

namespace Ballast.Admin.Setup;

/// <summary>The ClusterRoleBindings that a cluster has lost. Its ClusterRoles tell which it had.</summary>
public sealed class MissingBindings
{
    private const string Controller = "system:controller:";

    /// <summary>The API server's defaults without which no component works. It recreates them only when it starts.</summary>
    private static readonly string[] Vital =
    [
        "system:kube-controller-manager",
        "system:kube-scheduler",
        "system:volume-scheduler",
        "system:public-info-viewer",
        "system:discovery",
    ];

    private readonly HashSet<string> _roles;
    private readonly HashSet<string> _bindings;
    private readonly List<ClusterBinding> _missing;

    internal MissingBindings(IList<V1ClusterRole> roles, IEnumerable<string> bindings)
    {
        _roles = [.. roles.Select(role => role.Name())];
        _bindings = [.. bindings];
        var ours = ClusterBinding.All.Where(binding => _roles.Contains(binding.ComesWith) && !_bindings.Contains(binding.Name)).ToList();
        var isAccident = ours.Count(binding => !binding.IsOptional) > 1;
        // The optional ones are restored first, so that a second run still knows of the accident.
        _missing =
        [
            .. ours.Where(binding => isAccident || !binding.IsOptional).OrderByDescending(binding => binding.IsOptional),
            .. from role in roles
            where role.GetLabel("kubernetes.io/bootstrapping") == "rbac-defaults"
            where role.Name().StartsWith(Controller, StringComparison.Ordinal) && !_bindings.Contains(role.Name())
            select ClusterBinding.OfAccount(role.Name(), role.Name()[Controller.Length..]),
        ];
    }

    internal IReadOnlyList<string> Names => [.. Vital.Intersect(_roles).Except(_bindings), .. _missing.Select(binding => binding.Name)];

    /// <summary>Ballast's own ClusterRoles that are bound, and gone.</summary>
    internal IReadOnlyList<string> Roles =>
        [.. ClusterBinding.All.Where(b => b.Name == b.Role && _bindings.Contains(b.Name)).Select(b => b.Role).Except(_roles)];

    public static async Task<MissingBindings> FindAsync(ApiClient api, CancellationToken cancel) =>
        new(
            (await api.Resources<V1ClusterRole>().ListAsync(ListScope.All, cancel)).Items,
            (await api.Resources<V1ClusterRoleBinding>().ListAsync(ListScope.All, cancel)).Items.Select(binding => binding.Name())
        );

    /// <summary>Creates them. Of those that exist, only the administrators' is changed, if it has lost its subject.</summary>
    /// <param name="defaults">The API server's own.</param>
    /// <returns>Their names.</returns>
    public async Task<IReadOnlyList<string>> RestoreAsync(
        ApiClient api,
        IEnumerable<V1ClusterRoleBinding> defaults,
        bool dryRun,
        CancellationToken cancel
    )
    {
        var lost = defaults.Where(binding => _roles.Contains(binding.RoleRef.Name) && !_bindings.Contains(binding.Name())).ToList();
        if (!dryRun)
        {
            var access = new ClusterAccess(api);
            foreach (var binding in lost)
                await access.EnsureAsync(binding, cancel);
            foreach (var binding in _missing.Union([ClusterBinding.Admins]))
                await access.BindAsync(binding, cancel);
        }
        return [.. lost.Select(binding => binding.Name()).Union(_missing.Select(binding => binding.Name))];
    }
}
