using Ballast.ApiMachinery.Quantities;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Core;

/// <summary>Warnings that pods, volumes and claims share, in upstream's words.</summary>
internal static class Deprecations
{
    /// <summary>Null if the label is not deprecated.</summary>
    public static string? OfNodeLabel(string key) =>
        key switch
        {
            "beta.kubernetes.io/arch" => "deprecated since v1.14; use \"kubernetes.io/arch\" instead",
            "beta.kubernetes.io/os" => "deprecated since v1.14; use \"kubernetes.io/os\" instead",
            "failure-domain.beta.kubernetes.io/region" => "deprecated since v1.17; use \"topology.kubernetes.io/region\" instead",
            "failure-domain.beta.kubernetes.io/zone" => "deprecated since v1.17; use \"topology.kubernetes.io/zone\" instead",
            "beta.kubernetes.io/instance-type" => "deprecated since v1.17; use \"node.kubernetes.io/instance-type\" instead",
            "node-role.kubernetes.io/master" => "use \"node-role.kubernetes.io/control-plane\" instead",
            _ => null,
        };

    public static IEnumerable<string> NodeLabel(Field key) => OfNodeLabel(key.Text) is { } why ? [$"{key.Path}: {key.Text} is {why}"] : [];

    public static IEnumerable<string> NodeSelectorTerm(Field term) => term["matchExpressions"].Items.SelectMany(e => NodeLabel(e["key"]));

    public static IEnumerable<string> VolumeType(Field volume) =>
        from source in volume.Object ?? []
        let why = OfVolumeType(source.Key)
        where why is not null
        select $"{volume.Path.Child(source.Key == "storageos" ? "storageOS" : source.Key)}: {why}";

    public static IEnumerable<string> StorageClassAnnotation(Field document) =>
        Annotation(
            document,
            PersistentVolumeClaimStrategy.ClassAnnotation,
            "deprecated since v1.8; use \"storageClassName\" attribute instead"
        );

    public static IEnumerable<string> Annotation(Field owner, string key, string why) =>
        owner.Value?["metadata"]?["annotations"]?[key] is null ? [] : [$"{owner["metadata"]["annotations"].Path.Key(key)}: {why}"];

    /// <summary><c>100m</c> of memory is a tenth of a byte, and almost always a typo for <c>100M</c>.</summary>
    public static IEnumerable<string> FractionalBytes(Field resources) =>
        from entry in resources["limits"].Entries.Concat(resources["requests"].Entries)
        where entry.Key is "memory" or "storage" or "ephemeral-storage"
        where Quantity.TryParse(entry.Field.Text, out var amount) && amount < Quantity.Of(amount.Value)
        select $"{entry.Field.Path}: fractional byte value \"{entry.Field.Text}\" is invalid, must be an integer";

    private static string? OfVolumeType(string type) =>
        type switch
        {
            "photonPersistentDisk" => "deprecated in v1.11, non-functional in v1.16+",
            "gitRepo" => "deprecated in v1.11, and disabled by default in v1.33+",
            "scaleIO" => "deprecated in v1.16, non-functional in v1.22+",
            "flocker" or "storageos" or "quobyte" => "deprecated in v1.22, non-functional in v1.25+",
            "glusterfs" => "deprecated in v1.25, non-functional in v1.26+",
            "cephfs" or "rbd" => "deprecated in v1.28, non-functional in v1.31+",
            _ => null,
        };
}
