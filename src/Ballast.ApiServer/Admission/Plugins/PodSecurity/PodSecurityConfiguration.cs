using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Configuration;
using Ballast.ApiServer.Registry.Validation;
using Ballast.ComponentBase.Configuration;

namespace Ballast.ApiServer.Admission.Plugins.PodSecurity;

/// <summary>The policy of namespaces that have no labels, and what is never checked.</summary>
internal sealed record PodSecurityConfiguration(PodSecurityPolicy Defaults, PodSecurityConfiguration.ExemptionLists Exemptions)
{
    private const string Group = "pod-security.admission.config.k8s.io";

    public static PodSecurityConfiguration Default { get; } = new(PodSecurityPolicy.Privileged, new());

    /// <exception cref="FormatException">Names every field that is wrong.</exception>
    public static PodSecurityConfiguration Read(ConfigurationField settings)
    {
        var read = new ConfigurationKind<Document>("PodSecurityConfiguration", $"{Group}/v1", $"{Group}/v1beta1", $"{Group}/v1alpha1")
        {
            Validate = document => Field.Collect(document, Check),
            ValidateRead = document =>
            {
                List<FieldError> errors = [];
                _ = DefaultsOf(document, errors);
                return errors;
            },
        }.Read(settings);
        return new(DefaultsOf(read, []), read.Exemptions);
    }

    private static PodSecurityPolicy DefaultsOf(Document read, List<FieldError> errors) =>
        PodSecurityPolicy.Privileged.With(
            name => read.Defaults.GetValueOrDefault(name) is { Length: > 0 } value ? value : null,
            name => FieldPath.Of("defaults").Child(name),
            errors
        );

    private static void Check(Field root)
    {
        foreach (var (name, _) in root["defaults"].Entries)
            (root["defaults"] with { Value = name }).OneOf("enforce", "enforce-version", "audit", "audit-version", "warn", "warn-version");
        foreach (var ns in root["exemptions"]["namespaces"].Items.Where(item => item.Required()))
            ns.DnsLabel();
        foreach (var runtimeClass in root["exemptions"]["runtimeClasses"].Items.Where(item => item.Required()))
            runtimeClass.DnsSubdomain();
        foreach (var user in root["exemptions"]["usernames"].Items)
            user.Required("username must not be empty");
    }

    internal sealed record ExemptionLists
    {
        public IReadOnlyList<string> Usernames { get; init; } = [];
        public IReadOnlyList<string> Namespaces { get; init; } = [];
        public IReadOnlyList<string> RuntimeClasses { get; init; } = [];
    }

    internal sealed record Document
    {
        public Dictionary<string, string> Defaults { get; init; } = [];
        public ExemptionLists Exemptions { get; init; } = new();
    }
}
