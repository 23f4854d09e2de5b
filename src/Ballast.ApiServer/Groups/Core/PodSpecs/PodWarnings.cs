using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Core;

/// <summary>What is allowed in a pod or a template, but is deprecated or probably a mistake.</summary>
internal static class PodWarnings
{
    private const string Required = "requiredDuringSchedulingIgnoredDuringExecution";
    private const string Preferred = "preferredDuringSchedulingIgnoredDuringExecution";
    private const string UseSeccompField = "non-functional in v1.27+; use the \"seccompProfile\" field instead";
    private const string UseSysctlsField = "non-functional in v1.11+; use the \"sysctls\" field instead";

    // Bounds the comparisons for a pod that repeats one port many thousand times.
    private const int MostPortsCompared = 100;

    /// <summary>For a kind that names its pods after itself.</summary>
    public static IEnumerable<string> OfWorkload(Field document, Field template) =>
        OfName(document, "Pod names and hostnames").Concat(Of(template));

    public static IEnumerable<string> OfName(Field document, string usedIn) =>
        string.Join(' ', NameRules.DnsLabel(document.Object.Text("metadata", "name"))) is { Length: > 0 } problems
            ?
            [
                $"metadata.name: this is used in {usedIn}, which can result in surprising behavior; "
                    + $"a DNS label is recommended: [{problems.Replace("bytes", "characters", StringComparison.Ordinal)}]",
            ]
            : [];

    public static IEnumerable<string> Of(Field pod)
    {
        var spec = pod["spec"];
        Field[] containers = [.. spec["initContainers"].Items, .. spec["containers"].Items];
        return Placement(spec)
            .Concat(pod.Object.Has("metadata", "annotations") ? Annotations(pod, containers) : [])
            .Concat(spec["volumes"].Items.SelectMany(Volume))
            .Concat(Mistakes(spec))
            .Concat(EmptyProjections(spec))
            .Concat(UnusedHostIPs(containers))
            .Concat(Deprecations.FractionalBytes(spec["overhead"].Entries))
            .Concat(
                spec["dnsConfig"]
                    ["nameservers"]
                    .Items.Concat(spec["hostAliases"].Items.Select(alias => alias["ip"]))
                    .SelectMany(Deprecations.IpForm)
            )
            .Concat(containers.SelectMany(c => Deprecations.FractionalBytes(c["resources"]).Concat(HiddenVariables(c))))
            .Concat(DuplicatePorts(containers.SelectMany(c => c["ports"].Items)))
            .Concat(spec["affinity"] is { IsPresent: true } affinity ? Affinity(affinity) : []);
    }

    private static IEnumerable<string> Volume(Field volume) =>
        Deprecations
            .VolumeType(volume)
            .Concat(OverlappingPaths.In(volume))
            .Concat(
                volume["ephemeral"] is { IsPresent: true } ephemeral
                    ? Deprecations.FractionalStorage(ephemeral["volumeClaimTemplate"]["spec"]["resources"])
                    : []
            );

    private static IEnumerable<string> Placement(Field spec) =>
        spec["nodeSelector"]
            .Entries.Where(e => Deprecations.OfNodeLabel(e.Key) is not null)
            .Select(e => $"{e.Field.Path}: {Deprecations.OfNodeLabel(e.Key)}")
            .Concat(
                spec["topologySpreadConstraints"].Items.SelectMany(c => Deprecations.NodeLabel(c["topologyKey"]).Concat(NoSelector(c)))
            );

    private static IEnumerable<string> Affinity(Field affinity)
    {
        var nodes = affinity["nodeAffinity"];
        var nodeTerms = nodes[Required]["nodeSelectorTerms"].Items.Concat(nodes[Preferred].Items.Select(p => p["preference"]));
        var podTerms = PodTerms(affinity["podAffinity"]).Concat(PodTerms(affinity["podAntiAffinity"]));
        return nodeTerms
            .SelectMany(Deprecations.NodeSelectorTerm)
            .Concat(InvalidValues(nodes[Preferred]))
            .Concat(podTerms.SelectMany(NoSelector));

        static IEnumerable<Field> PodTerms(Field pods) =>
            pods[Required].Items.Concat(pods[Preferred].Items.Select(p => p["podAffinityTerm"]));
    }

    /// <summary>Validation refuses them only in required terms.</summary>
    private static IEnumerable<string> InvalidValues(Field preferred) =>
        from term in preferred.Items
        from expression in term["preference"]["matchExpressions"].Items
        from value in expression["values"].Items
        from problem in NameRules.LabelValue(value.Text)
        select $"{value.Path}: {value.Text} is invalid, {problem}";

    private static IEnumerable<string> NoSelector(Field term) =>
        term["labelSelector"] is { IsPresent: false } selector ? [$"{selector.Path}: a null labelSelector results in matching no pod"] : [];

    private static IEnumerable<string> Annotations(Field pod, Field[] containers) =>
        DeprecatedAnnotations(pod, containers).SelectMany(a => Deprecations.Annotation(pod, a.Key, a.Why));

    // An annotation beside the field that replaces it is there for older clusters, and gets no warning.
    private static IEnumerable<(string Key, string Why)> DeprecatedAnnotations(Field pod, Field[] containers)
    {
        yield return (
            "scheduler.alpha.kubernetes.io/critical-pod",
            "non-functional in v1.16+; use the \"priorityClassName\" field instead"
        );
        yield return ("security.alpha.kubernetes.io/sysctls", UseSysctlsField);
        yield return ("security.alpha.kubernetes.io/unsafe-sysctls", UseSysctlsField);
        if (!pod.Object.Has("spec", "securityContext", "seccompProfile"))
            yield return ("seccomp.security.alpha.kubernetes.io/pod", UseSeccompField);
        foreach (var container in containers.Select(c => c.Object))
        {
            if (!container.Has("securityContext", "seccompProfile"))
                yield return ("container.seccomp.security.alpha.kubernetes.io/" + container.Text("name"), UseSeccompField);
            if (
                !container.Has("securityContext", "appArmorProfile") && !AppArmorAnnotations.RepeatsPod(pod.Object!, container.Text("name"))
            )
                yield return (AppArmorAnnotations.Prefix + container.Text("name"), AppArmorAnnotations.Deprecation);
        }
    }

    private static IEnumerable<string> EmptyProjections(Field spec) =>
        from volume in spec["volumes"].Items
        where volume["projected"]["sources"].Items.Any(source => source.IsEmpty)
        select $"volume \"{volume["name"].Text}\" (Projected) has no sources provided";

    private static IEnumerable<string> UnusedHostIPs(Field[] containers) =>
        from container in containers
        from port in container["ports"].Items
        where !port["hostIP"].IsEmpty && port["hostPort"].Number is null or 0
        select $"{port.Path}: hostIP set without hostPort: {{Name:{port["name"].Text} HostPort:0 "
            + $"ContainerPort:{port["containerPort"].Number} Protocol:{port["protocol"].Text} HostIP:{port["hostIP"].Text}}}";

    private static IEnumerable<string> Mistakes(Field spec)
    {
        foreach (var (ip, _) in Repeated(spec["hostAliases"].Items.Select(a => a["ip"]), ip => ip.Text))
            yield return $"{ip.Path}: duplicate ip \"{ip.Text}\"";
        Field[] secrets = [.. spec["imagePullSecrets"].Items.Select(s => s["name"])];
        foreach (var (name, _) in Repeated(secrets, name => name.Text))
            yield return $"{name.Path}: duplicate name \"{name.Text}\"";
        foreach (var name in secrets.Where(name => name.IsEmpty))
            yield return $"{name.Path}: invalid empty name \"\"";
        if (spec["terminationGracePeriodSeconds"] is { Number: < 0 } grace)
            yield return $"{grace.Path}: must be >= 0; negative values are invalid and will be treated as 1";
    }

    private static IEnumerable<string> HiddenVariables(Field container)
    {
        foreach (var (variable, _) in Repeated(container["env"].Items, v => v.Object.Text("name")))
        {
            var name = variable["name"].Text;
            var value = variable["value"].Text;
            // PATH=$(PATH):/bin builds on the previous definition.
            if (value == $"$({name})" || !value.Contains($"$({name})", StringComparison.Ordinal))
                yield return $"{variable.Path}: hides previous definition of \"{Escaped(name)}\", which may be dropped when using apply";
        }
    }

    private static string Escaped(string text) =>
        text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal);

    private static IEnumerable<string> DuplicatePorts(IEnumerable<Field> all)
    {
        Field[] ports = [.. all];
        if (ports.Length < 2)
            yield break;
        foreach (var same in ports.GroupBy(p => (p["containerPort"].Number, p["protocol"].Text)))
        {
            var hosts = same.Select(p => (p.Path, Host: (p["hostIP"].Text, p["hostPort"].Number ?? 0))).ToArray();
            for (var i = 1; i < hosts.Length; i++)
            for (var j = 0; j < Math.Min(i, MostPortsCompared); j++)
            {
                if (Clash(hosts[i].Host, hosts[j].Host) is { } clash)
                    yield return $"{hosts[i].Path}: {clash} port definition with {hosts[j].Path}";
            }
        }
        foreach (var (port, first) in Repeated(ports.Where(p => !p["name"].IsEmpty), p => p["name"].Text))
            yield return $"{port.Path}: duplicate port name \"{port["name"].Text}\" with {first.Path}, "
                + $"services and probes that select ports by name will use {first.Path}";
    }

    /// <summary>Of two definitions of one container port, by their sides on the host.</summary>
    private static string? Clash((string Ip, long Port) one, (string Ip, long Port) other) =>
        one == other ? "duplicate"
        : one.Port == 0 || other.Port == 0 ? "overlapping"
        : one.Port == other.Port && (one.Ip.Length == 0 || other.Ip.Length == 0) ? "dangerously ambiguous"
        : null;

    private static IEnumerable<(Field Item, Field First)> Repeated(IEnumerable<Field> items, Func<Field, string> keyOf)
    {
        Dictionary<string, Field> seen = [];
        foreach (var item in items)
        {
            if (!seen.TryAdd(keyOf(item), item))
                yield return (item, seen[keyOf(item)]);
        }
    }
}
