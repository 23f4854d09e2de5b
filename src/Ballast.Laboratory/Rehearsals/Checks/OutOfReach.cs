using System.Text.Json.Nodes;
using Ballast.Admin.Configuration;

namespace Ballast.Laboratory.Rehearsals.Checks;

/// <summary>What a cluster has that its copy cannot reach. None of it is a finding.</summary>
internal static class OutOfReach
{
    /// <param name="behindKms">The keys of the objects that only a KMS can decrypt.</param>
    /// <param name="configurations">Before and after the upgrade.</param>
    public static IEnumerable<string> Of(StoredState backup, IReadOnlySet<string> behindKms, ClusterConfiguration[] configurations)
    {
        const string Admission = "webhookconfigurations.admissionregistration.k8s.io";
        (string What, IEnumerable<string> Which)[] all =
        [
            ("what admission webhooks would say", NamesOf($"mutating{Admission}").Concat(NamesOf($"validating{Admission}"))),
            (
                "custom resources in other versions than the stored one, which need a webhook",
                NamesOf("customresourcedefinitions.apiextensions.k8s.io", spec => (string?)spec?["conversion"]?["strategy"] == "Webhook")
            ),
            ("aggregated APIs", NamesOf("apiservices.apiregistration.k8s.io", spec => spec?["service"] is not null)),
            ("objects that only the KMS can decrypt", behindKms),
            ("flags that name files or other hosts", configurations.SelectMany(CopiedConfiguration.LeftOut)),
        ];
        return from entry in all
            let names = new SortedSet<string>(entry.Which, StringComparer.Ordinal)
            where names.Count > 0
            select $"{entry.What}: {Names.Some(names)}";

        IEnumerable<string> NamesOf(string resource, Func<JsonNode?, bool>? has = null) =>
            backup.Of(resource).Where(item => has?.Invoke(item.ToDocument()["spec"]) != false).Select(item => item.Name);
    }
}
