using System.Text.Json.Nodes;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission.Plugins.PodSecurity;

/// <summary>One way in which a pod breaks a standard, in upstream's words.</summary>
internal sealed record Violation(string Reason, string Detail)
{
    /// <summary>Null if none of <paramref name="details"/> applies.</summary>
    public static Violation? Of(string reason, string separator, params IEnumerable<string?> details) =>
        string.Join(separator, details.OfType<string>()) is { Length: > 0 } detail ? new(reason, detail) : null;

    public override string ToString() => $"{Reason} ({Detail})";
}

/// <summary>A pod or a pod template, as the checks look at it.</summary>
internal sealed class CheckedPod(JsonObject pod, Standard standard)
{
    public JsonObject Spec { get; } = pod.Object("spec") ?? [];

    /// <summary>Capabilities that pass the baseline besides its own.</summary>
    public IReadOnlyList<string> Tolerated { get; init; } = [];

    public IReadOnlyList<JsonObject> Containers => field ??= [.. PodReferences.Containers(Spec)];

    public IEnumerable<(string Key, string Value)> Annotations =>
        (pod.Object("metadata", "annotations") ?? []).Select(a => (a.Key, $"{a.Value}"));

    /// <summary>Windows has no capabilities, seccomp or privilege escalation.</summary>
    public bool IsExemptAsWindows => Since(25) && Spec.Text("os", "name") == "windows";

    /// <summary>Root in a user namespace is nobody on the host (KEP-127).</summary>
    public bool IsExemptByUserNamespace => Since(35) && Spec.Bool("hostUsers") == false;

    /// <summary>Whether the standard is that of Kubernetes 1.<paramref name="minor"/> or later.</summary>
    public bool Since(int minor) => standard.Minor >= minor;

    public bool IsRestrictedSince(int minor) => standard.Level == SecurityLevel.Restricted && Since(minor);

    /// <summary>Empty if the pod meets the standard.</summary>
    public IReadOnlyList<Violation> Violations() =>
        standard.Level switch
        {
            SecurityLevel.Privileged => [],
            SecurityLevel.Baseline => [.. BaselineChecks.All(this).OfType<Violation>()],
            _ => [.. BaselineChecks.All(this).Concat(RestrictedChecks.All(this)).OfType<Violation>()],
        };

    /// <summary>The containers in which <paramref name="forbidden"/> finds values; null if there are none.</summary>
    public Offenders? ContainersWith(Func<JsonObject, IEnumerable<string>> forbidden) => Offenders.Find("container", Containers, forbidden);

    public Offenders? ContainersWhere(Func<JsonObject, bool> offends) => ContainersWith(container => offends(container) ? [""] : []);

    /// <summary>For the fields of <c>securityContext</c> that both a pod and its containers have.</summary>
    public Offenders? SecurityContextsWith(Func<JsonObject?, IEnumerable<string>> forbidden) =>
        Offenders.Find(
            "container",
            Containers,
            c => forbidden(c.Object("securityContext")),
            [.. forbidden(Spec.Object("securityContext"))]
        );

    public Offenders? SecurityContextsWhere(Func<JsonObject?, bool> offends) =>
        SecurityContextsWith(context => offends(context) ? [""] : []);
}

/// <summary>The parts of a pod that hold forbidden values. Prints as <c>pod and containers "a", "b"</c>.</summary>
internal sealed record Offenders(string Noun, bool IncludesPod, IReadOnlyList<string> Names, IReadOnlyList<string> Values)
{
    public string QuotedValues => Quoted(Values);

    public static Offenders? Find(
        string noun,
        IEnumerable<JsonObject> parts,
        Func<JsonObject, IEnumerable<string>> forbidden,
        params string[] ofPod
    )
    {
        var offending = parts.Where(part => forbidden(part).Any()).ToList();
        if (offending.Count + ofPod.Length == 0)
            return null;
        var values = offending.SelectMany(forbidden).Concat(ofPod).Distinct().Order(StringComparer.Ordinal);
        return new(noun, ofPod.Length > 0, [.. offending.Select(part => part.Text("name"))], [.. values]);
    }

    public static string Plural(string noun, int count) => count == 1 ? noun : noun + "s";

    public static string Quoted(IEnumerable<string> values) => string.Join(", ", values.Select(value => $"\"{value}\""));

    /// <summary><c>container "a" uses hostPorts</c>.</summary>
    public string Use(string what) => $"{this} {(Names.Count == 1 ? "uses" : "use")} {Plural(what, Values.Count)}";

    public override string ToString() =>
        Names.Count == 0 ? "pod" : $"{(IncludesPod ? "pod and " : "")}{Plural(Noun, Names.Count)} {Quoted(Names)}";
}
