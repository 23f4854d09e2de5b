using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Yaml;
using Ballast.Backups.Undo;

namespace Ballast.Backups.Tests.Undo;

/// <summary>One line each: <c>KIND/NAME [terminating] [uid=UID] [owner=KIND/NAME] [{FIELDS}]</c>, in the namespace shop.</summary>
internal static class Objects
{
    public static IReadOnlyList<ApiResource> Resources { get; } =
    [
        Resource("v1", "Namespace", "ns", isNamespaced: false),
        Resource("v1", "PersistentVolume", "pv", isNamespaced: false),
        Resource("v1", "PersistentVolumeClaim", "pvc"),
        Resource("v1", "ConfigMap", "cm", hasStatus: false),
        Resource("v1", "Secret", "secret", hasStatus: false),
        Resource("v1", "ServiceAccount", "sa", hasStatus: false),
        Resource("v1", "LimitRange", "limits", hasStatus: false),
        Resource("v1", "Pod", "pod"),
        Resource("v1", "Service", "svc"),
        Resource("apps/v1", "Deployment", "deploy"),
        Resource("apps/v1", "ReplicaSet", "rs"),
        Resource("apps/v1", "StatefulSet", "sts"),
        Resource("apps/v1", "ControllerRevision", "rev", hasStatus: false),
        Resource("autoscaling/v2", "HorizontalPodAutoscaler", "hpa"),
        Resource("batch/v1", "Job", "job"),
        Resource("batch/v1", "CronJob", "cj"),
        Resource("rbac.authorization.k8s.io/v1", "ClusterRole", "role", isNamespaced: false, hasStatus: false),
        Resource("certificates.k8s.io/v1", "CertificateSigningRequest", "csr", isNamespaced: false),
        Resource("apiextensions.k8s.io/v1", "CustomResourceDefinition", "crd", isNamespaced: false),
        Resource("example.com/v1", "Database", "db"),
    ];

    /// <summary>With the namespace, unless a line is about that. <c>-ns/shop</c> leaves it out.</summary>
    public static ClusterState State(params IEnumerable<string> lines) =>
        new(
            Resources,
            [
                .. lines
                    .Concat(lines.Any(line => line.Contains("ns/shop", StringComparison.Ordinal)) ? [] : ["ns/shop"])
                    .Where(line => line[0] != '-')
                    .Select(Parse),
            ]
        );

    public static ApiObject Parse(string line)
    {
        var (words, fields) = (
            line.Split('{')[0].Split(' ', StringSplitOptions.RemoveEmptyEntries),
            line.IndexOf('{', StringComparison.Ordinal)
        );
        var document = fields < 0 ? [] : YamlDocument.ParseAll(line[fields..])[0].Value!.AsObject();
        var resource = Named(words[0]);
        document.Name = words[0].Split('/')[1];
        document.Metadata["uid"] = Word("uid=") ?? words[0];
        document.Metadata.SetDefault("creationTimestamp", "2027-01-01T00:00:00Z");
        if (resource.IsNamespaced)
            document.Metadata.SetDefault("namespace", "shop");
        if (words.Contains("terminating"))
            document.Metadata["deletionTimestamp"] = "2027-01-02T00:00:00Z";
        if (Word("owner=") is { } owner)
        {
            var reference = Named(owner)
                .Of(
                    new()
                    {
                        ["name"] = owner.Split('/')[1],
                        ["uid"] = owner,
                        ["controller"] = true,
                    }
                );
            document.Metadata["ownerReferences"] = new JsonArray(reference.Document);
        }
        return resource.Of(document);

        string? Word(string prefix) => words.FirstOrDefault(word => word.StartsWith(prefix, StringComparison.Ordinal))?[prefix.Length..];
    }

    private static ApiResource Named(string name) => Resources.Single(resource => resource.IsCalled(new(name.Split('/')[0], null, null)));

    private static ApiResource Resource(string version, string kind, string shortName, bool isNamespaced = true, bool hasStatus = true) =>
        new(
            GroupVersion.Parse(version),
            new()
            {
                Kind = kind,
                Name = kind.ToLowerInvariant() + "s",
                ShortNames = [shortName],
                Namespaced = isNamespaced,
                Categories = kind == "Deployment" ? ["all"] : null,
            },
            hasStatus
        );
}
