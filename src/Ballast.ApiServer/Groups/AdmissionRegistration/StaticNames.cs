using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Groups.AdmissionRegistration;

/// <summary>The names of webhooks and policies from files. In a denial or a metric, an object of the API must not pass for one.</summary>
internal static class StaticNames
{
    public const string Suffix = ".static.k8s.io";

    private const string Reserved =
        $"names ending with \"{Suffix}\" are reserved for static manifest-based configurations and cannot be managed via the API";

    /// <summary>As with a gate that is off, an object that has such a name already can still be updated.</summary>
    public static GatedFeature[] Refusal(ResourceDefinition resource)
    {
        var name = new GatedField(["metadata", "name"])
        {
            When = value => value.ToString().EndsWith(Suffix, StringComparison.Ordinal),
            Refusal = field => field.Invalid(Reserved),
        };
        return resource.Group == "admissionregistration.k8s.io" ? [new(GatedFeature.NoGate, name)] : [];
    }
}
