using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Protobuf;
using Ballast.ApiServer.Groups.Certificates;
using Ballast.ApiServer.Groups.Resource;
using Ballast.ApiServer.Groups.StorageMigration;
using Ballast.ApiServer.Registry;
using Ballast.ComponentBase;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Groups;

/// <summary>
/// The resources whose alpha or beta is served only if <c>--runtime-config</c> switches it on. Once one has graduated, its <c>v1</c> is
/// always served. It is still stored as the beta, which servers of the version before can read.
/// </summary>
internal static class OptionalApis
{
    /// <param name="flag">Like <c>GROUP/VERSION/RESOURCE=true</c>, <c>GROUP/VERSION</c> or <c>api/beta</c>. The narrowest wins.</param>
    /// <param name="version">Says which have graduated.</param>
    /// <param name="time">For the times that strategies write.</param>
    /// <param name="log">Gets a warning for each item that cannot be carried out. None stops the server.</param>
    public static IReadOnlyList<ResourceDefinition> Select(
        IReadOnlyList<string> flag,
        KubernetesVersion version,
        TimeProvider time,
        ILogger log
    )
    {
        ResourceDefinition[] all =
        [
            ClusterTrustBundles.Definition,
            PodCertificateRequests.Definition(version),
            DeviceTaintRules.Definition(time),
            StorageVersions.Definition,
            StorageVersionMigrations.Definition,
        ];
        var settings = new Dictionary<string, bool>();
        foreach (var item in flag)
        {
            if (Parse(item) is not var (key, isOn))
            {
                log.LogWarning("--runtime-config: ignoring \"{Item}\", which is not like GROUP/VERSION=true or GROUP/VERSION=false", item);
                continue;
            }
            if (!isOn && IsStable(key))
                log.LogWarning("--runtime-config: {Api} cannot be switched off: stable APIs are always served", key);
            if (isOn && !IsStable(key) && !all.SelectMany(KeysOf).Contains(key))
                log.LogWarning(
                    "--runtime-config: {Api} is not served; the optional APIs are {Optional}",
                    key,
                    string.Join(", ", all.Select(VersionOf).Distinct())
                );
            settings[key] = isOn;
        }
        return [.. all.Select(resource => resource with { Versions = [.. Served(resource)] }).Where(r => r.Versions.Count > 0)];

        IEnumerable<ResourceVersion> Served(ResourceDefinition resource)
        {
            if (version.HasGraduated(resource.Group, resource.Resource))
                yield return Stable(resource);
            if (KeysOf(resource).FirstOrDefault(settings.ContainsKey) is { } key && settings[key])
                yield return resource.Versions[0];
        }
    }

    private static ResourceVersion Stable(ResourceDefinition resource)
    {
        var stable = new GroupVersion(resource.Group, "v1");
        return resource.Versions[0] with
        {
            Name = stable.Version,
            SchemaName = BuiltIn.SchemaName(stable, resource.Kind),
            FromStorage = stored => TypedForm.Apply(As(stored, stable.ToString())),
            ToStorage = sent => As(TypedForm.Apply(sent), VersionOf(resource)),
        };

        static JsonObject As(JsonObject document, string apiVersion)
        {
            document["apiVersion"] = apiVersion;
            return document;
        }
    }

    private static (string Key, bool IsOn)? Parse(string item) =>
        item.Split('=') switch
        {
            [var key] => (key, true),
            [var key, ""] => (key, true),
            [var key, var value] when bool.TryParse(value, out var isOn) => (key, isOn),
            _ => null,
        };

    private static bool IsStable(string key) => key.Split('/') is ["v1", ..] or [_, "v1" or "v2", ..] or ["api", "all" or "ga"];

    private static string VersionOf(ResourceDefinition resource) => $"{resource.Group}/{resource.StorageVersion}";

    private static string[] KeysOf(ResourceDefinition resource) =>
        [
            $"{VersionOf(resource)}/{resource.Resource}",
            VersionOf(resource),
            resource.StorageVersion.Contains("alpha", StringComparison.Ordinal) ? "api/alpha" : "api/beta",
            "api/all",
        ];
}
