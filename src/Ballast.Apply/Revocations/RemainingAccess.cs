using Ballast.Admin.Rotations.Keys;
using Ballast.Apply.Agent;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Apply.Revocations;

/// <summary>What a revocation leaves to the owner of a certificate, each as kubectl's arguments.</summary>
/// <param name="Bindings">Those that name the user or one of its groups.</param>
/// <param name="Tokens">Join tokens and tokens of service accounts, wherever it has a binding.</param>
public sealed record RemainingAccess(IReadOnlyList<string> Bindings, IReadOnlyList<string> Tokens);

internal sealed record ListAccess(string[] Users, string[] Groups) : Request<RemainingAccess>
{
    internal override bool WaitsForOthers => false;

    protected override async Task<RemainingAccess> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        using var api = agent.Api();
        var wide = (await api.Resources<V1ClusterRoleBinding>().ListCachedAsync(ListScope.All, cancel))
            .Where(b => Names(b.Subjects))
            .ToList();
        var local = (await api.Resources<V1RoleBinding>().ListCachedAsync(ListScope.All, cancel)).Where(b => Names(b.Subjects)).ToList();
        var namespaces = local.Select(binding => binding.Namespace()).ToHashSet();
        var tokens = await RestoredSecrets.TokensAsync(api, cancel);
        return new(
            [
                .. wide.Select(b => $"clusterrolebinding/{b.Name()}{Shared(b.Subjects)}"),
                .. local.Select(b => $"rolebinding/{b.Name()} -n {b.Namespace()}{Shared(b.Subjects)}"),
            ],
            [
                .. tokens
                    .Where(t => wide.Count > 0 || namespaces.Contains(t.Namespace()))
                    .Select(t => $"secret/{t.Name()} -n {t.Namespace()}"),
            ]
        );
    }

    private static string Shared(IList<Rbacv1Subject> subjects) => subjects is [{ Kind: not "Group" }] ? "" : "  # others have it too";

    private bool Names(IList<Rbacv1Subject>? subjects) =>
        subjects?.Any(subject =>
            subject.Kind switch
            {
                "Group" => Groups.Contains(subject.Name),
                "ServiceAccount" => Users.Contains($"system:serviceaccount:{subject.NamespaceProperty}:{subject.Name}"),
                _ => Users.Contains(subject.Name),
            }
        ) == true;
}
