using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Groups.Core;

internal sealed class ServiceAccountStrategy : ResourceStrategy
{
    private const string Enforcement = "kubernetes.io/enforce-mountable-secrets";

    public ServiceAccountStrategy() => ReturnsDeletedObject = true;

    public override void PrepareForCreate(JsonObject document) => KeepOnlyNamesOfSecrets(document);

    public override void PrepareForUpdate(JsonObject document, JsonObject old) => KeepOnlyNamesOfSecrets(document);

    public override IEnumerable<string> Warnings(JsonObject document, JsonObject? old) =>
        document.Annotations?[Enforcement] is not null && old?.Annotations?[Enforcement] is null
            ?
            [
                $"metadata.annotations[{Enforcement}]: deprecated in v1.32+; "
                    + "prefer separate namespaces to isolate access to mounted secrets",
            ]
            : [];

    /// <summary>They are always in the account's namespace, whatever a reference claims.</summary>
    private static void KeepOnlyNamesOfSecrets(JsonObject account)
    {
        foreach (var secret in account.Objects("secrets"))
        foreach (var (field, _) in secret.Where(field => field.Key != "name").ToArray())
            secret.Remove(field);
    }
}
