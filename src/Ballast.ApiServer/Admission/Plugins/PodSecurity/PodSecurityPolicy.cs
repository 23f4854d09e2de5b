using System.Globalization;
using Ballast.ApiMachinery.Validation;
using Ballast.ComponentBase;

namespace Ballast.ApiServer.Admission.Plugins.PodSecurity;

/// <summary>The Pod Security Standards, from the most permissive to the strictest.</summary>
internal enum SecurityLevel
{
    Privileged,
    Baseline,
    Restricted,
}

/// <summary>A level as Kubernetes 1.<paramref name="Minor"/> defines it.</summary>
internal readonly record struct Standard(SecurityLevel Level, int Minor)
{
    public const int Latest = int.MaxValue;

    public string LevelName => Level.ToString().ToLowerInvariant();

    public string Version => Minor == Latest ? "latest" : $"v1.{Minor}";

    /// <summary>A server knows no later standard than that of its own version.</summary>
    public Standard AsOf(KubernetesVersion server) => this with { Minor = Math.Min(Minor, server.Minor) };

    public override string ToString() => $"{LevelName}:{Version}";
}

/// <summary>The standards that apply in a namespace.</summary>
internal readonly record struct PodSecurityPolicy(Standard Enforced, Standard Audited, Standard Warned)
{
    public const string Prefix = "pod-security.kubernetes.io/";
    private static readonly Standard Anything = new(SecurityLevel.Privileged, Standard.Latest);

    public static PodSecurityPolicy Privileged { get; } = new(Anything, Anything, Anything);

    public IEnumerable<(string Mode, Standard Standard)> Modes => [("enforce", Enforced), ("audit", Audited), ("warn", Warned)];

    /// <summary>This policy, overridden by a namespace's labels.</summary>
    public PodSecurityPolicy WithLabels(Func<string, string?> label, List<FieldError> errors)
    {
        var policy = With(name => label(Prefix + name), name => FieldPath.Of("metadata").Child("labels").Key(Prefix + name), errors);
        // Whoever creates a Deployment should be warned that its pods will be refused.
        if (policy.Enforced.Level <= policy.Warned.Level || label(Prefix + "enforce") is null || label(Prefix + "warn") is not null)
            return policy;
        return policy with
        {
            Warned = label(Prefix + "warn-version") is null ? policy.Enforced : policy.Warned with { Level = policy.Enforced.Level },
        };
    }

    /// <summary>This policy, overridden by settings such as <c>enforce</c> and <c>warn-version</c>. A wrong one fails closed.</summary>
    public PodSecurityPolicy With(Func<string, string?> setting, Func<string, FieldPath> path, List<FieldError> errors)
    {
        return new(
            new(Level("enforce", SecurityLevel.Restricted) ?? Enforced.Level, Minor("enforce-version") ?? Enforced.Minor),
            new(Level("audit", SecurityLevel.Privileged) ?? Audited.Level, Minor("audit-version") ?? Audited.Minor),
            new(Level("warn", SecurityLevel.Privileged) ?? Warned.Level, Minor("warn-version") ?? Warned.Minor)
        );

        SecurityLevel? Level(string name, SecurityLevel ifWrong) =>
            setting(name) switch
            {
                null => null,
                "privileged" => SecurityLevel.Privileged,
                "baseline" => SecurityLevel.Baseline,
                "restricted" => SecurityLevel.Restricted,
                _ => Wrong(name, "must be one of privileged, baseline, restricted", ifWrong),
            };

        int? Minor(string name) =>
            setting(name) switch
            {
                null => null,
                "latest" => Standard.Latest,
                ['v', '1', '.', .. var digits]
                    when digits is not ['0', _, ..]
                        && int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var minor) => minor,
                _ => Wrong(name, "must be \"latest\" or \"v1.x\"", Standard.Latest),
            };

        T Wrong<T>(string name, string detail, T instead)
        {
            errors.Add(FieldError.Invalid(path(name), setting(name), detail));
            return instead;
        }
    }
}
