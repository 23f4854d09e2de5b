using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Admin.ApplySets;

/// <summary>The ConfigMap that says, in the format of KEP-3659, in which kinds and namespaces members of the set may be.</summary>
internal sealed record ApplySetParent(IReadOnlySet<string> Kinds, IReadOnlySet<string> Namespaces)
{
    public const string Name = "ballast-manifests";
    public const string Namespace = "kube-system";
    public const string MemberLabel = "applyset.kubernetes.io/part-of";

    private const string KindsAnnotation = "applyset.kubernetes.io/contains-group-kinds";
    private const string NamespacesAnnotation = "applyset.kubernetes.io/additional-namespaces";

    public static string Id { get; } =
        $"applyset-{Base64Url.EncodeToString(SHA256.HashData(Encoding.UTF8.GetBytes($"{Name}.{Namespace}.ConfigMap.")))}-v1";

    public static async Task<ApplySetParent> ReadAsync(ApiClient api, CancellationToken cancel)
    {
        var map = await api.Resources<V1ConfigMap>().FindAsync(Namespace, Name, cancel);
        return new(Listed(KindsAnnotation), Listed(NamespacesAnnotation));

        HashSet<string> Listed(string annotation) =>
            [.. (map?.GetAnnotation(annotation) ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries)];
    }

    public ApplySetParent Union(ApplySetParent other) =>
        new(Kinds.Union(other.Kinds).ToHashSet(), Namespaces.Union(other.Namespaces).ToHashSet());

    public Task WriteAsync(ApiClient api, CancellationToken cancel)
    {
        var metadata = new JsonObject
        {
            ["name"] = Name,
            ["labels"] = new JsonObject { ["applyset.kubernetes.io/id"] = Id },
            ["annotations"] = new JsonObject
            {
                ["applyset.kubernetes.io/tooling"] = "ballast/v1",
                [KindsAnnotation] = string.Join(',', Kinds.Order(StringComparer.Ordinal)),
                [NamespacesAnnotation] = string.Join(',', Namespaces.Except([Namespace]).Order(StringComparer.Ordinal)),
            },
        };
        var map = new JsonObject
        {
            ["apiVersion"] = "v1",
            ["kind"] = "ConfigMap",
            ["metadata"] = metadata,
        };
        return Retry.IdempotentAsync(
            () => api.Resources<V1ConfigMap>().ApplyAsync(Namespace, Name, map, "ballast-applyset", dryRun: false, cancel),
            cancel
        );
    }
}
