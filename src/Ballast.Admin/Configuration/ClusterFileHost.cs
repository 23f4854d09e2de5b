using System.Net;
using Ballast.ApiMachinery.Validation;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Linux;
using k8s.Models;

namespace Ballast.Admin.Configuration;

public enum ClusterFileRole
{
    Worker,
    ControlPlane,

    /// <summary>A member of an etcd that is apart from the control planes.</summary>
    Etcd,

    /// <summary>A further vote beside the control planes' members, which never stays the leader.</summary>
    Witness,
}

/// <summary>A host as a <see cref="ClusterFile"/> describes it.</summary>
public sealed record ClusterFileHost
{
    public const string ZoneLabel = "topology.kubernetes.io/zone";

    private static readonly string[] RoleNames = ["worker", "control-plane", "etcd", "witness"];

    /// <summary>Null for the machine's host name.</summary>
    public string? Name { get; init; }

    /// <summary>Where the other hosts reach it.</summary>
    public required IPAddress Address { get; init; }

    public ClusterFileRole Role { get; init; }

    public string? Zone { get; init; }

    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();

    /// <summary>Null if the file names none: a control plane then has the usual one.</summary>
    public IReadOnlyList<V1Taint>? Taints { get; init; }

    /// <summary>Further names and addresses that its kubelet's serving certificate may have.</summary>
    public IReadOnlyList<string> CertSans { get; init; } = [];

    /// <summary>With the file's defaults filled in.</summary>
    public required SshSettings Ssh { get; init; }

    /// <summary>As the file spells it.</summary>
    public string RoleName => RoleNames[(int)Role];

    /// <summary>Hosts that run only etcd have no Node.</summary>
    public bool IsNode => Role is ClusterFileRole.ControlPlane or ClusterFileRole.Worker;

    /// <summary>Its labels, and that of its zone.</summary>
    public IReadOnlyDictionary<string, string> NodeLabels =>
        Zone is null ? Labels : new Dictionary<string, string>(Labels) { [ZoneLabel] = Zone };

    /// <summary><c>KEY=VALUE:EFFECT</c>, or without the value.</summary>
    public static string TextOf(V1Taint taint) =>
        $"{taint.Key}{(string.IsNullOrEmpty(taint.Value) ? "" : "=")}{taint.Value}:{taint.Effect}";

    internal static ClusterFileHost From(ConfigurationField entry, SshSettings defaults, string folder)
    {
        _ = entry["address"].Required("10.0.0.11");
        var address = entry["address"].HostAddress() ?? IPAddress.None;
        entry["name"].Check(name => NameRules.DnsSubdomain(HostConfiguration.NodeName(name)));
        entry["zone"].Check(NameRules.LabelValue);
        foreach (var other in entry["certSANs"].Items())
            other.Check(text => IPAddress.TryParse(text, out _) ? [] : NameRules.DnsSubdomain(text));
        var host = new ClusterFileHost
        {
            Name = entry["name"].Text() is { } name ? HostConfiguration.NodeName(name) : null,
            Address = address,
            Role = (ClusterFileRole)Array.IndexOf(RoleNames, entry["role"].Choice(RoleNames) ?? RoleNames[0]),
            Zone = entry["zone"].Text(),
            Labels = entry["labels"].Entries().ToDictionary(label => label.Key, label => Label(label.Key, label.Value)),
            Taints = entry["taints"].IsSet ? TaintsIn(entry["taints"]) : null,
            CertSans = entry["certSANs"].Texts(),
            Ssh = SshSettings.From(entry["ssh"], defaults, folder) with { Host = SshSettings.Word(entry["ssh"]["host"]) ?? $"{address}" },
        };
        foreach (var field in new[] { entry["labels"], entry["taints"] }.Where(field => !host.IsNode && !field.IsDefault()))
            field.Refuse($"a host of the role {host.RoleName} has no Node, so it has no labels or taints");
        if (!host.IsNode)
            entry["certSANs"].Ignore("only the kubelets of nodes request certificates");
        return host;
    }

    /// <summary>As kubectl writes them, or with kubeadm's fields.</summary>
    internal static IReadOnlyList<V1Taint> TaintsIn(ConfigurationField list)
    {
        List<V1Taint> taints = [];
        foreach (var item in list.Items())
        {
            var (key, value, effect) =
                item.Value is System.Text.Json.Nodes.JsonObject
                    ? (item["key"].Text(), item["value"].Text(), item["effect"].Text())
                    : PartsOf(item.Text() ?? "");
            if (key is null || effect is not ("NoSchedule" or "PreferNoSchedule" or "NoExecute"))
                item.Refuse("should be like gpu=true:NoSchedule, with the effect NoSchedule, PreferNoSchedule or NoExecute");
            else if (NameRules.QualifiedName(key).Concat(NameRules.LabelValue(value ?? "")).FirstOrDefault() is { } problem)
                item.Refuse($"is not a valid taint: {problem}");
            else if (taints.Exists(other => other.Key == key && other.Effect == effect))
                item.Refuse($"the host has a taint {key}:{effect} already");
            else
                taints.Add(
                    new()
                    {
                        Key = key,
                        Value = value is "" ? null : value,
                        Effect = effect,
                    }
                );
        }
        return taints;

        static (string?, string?, string?) PartsOf(string text) =>
            text.Split(':') is [var pair, var effect] && pair.Split('=', 2) is var parts
                ? (parts[0], parts.ElementAtOrDefault(1), effect)
                : default;
    }

    private static string Label(string key, ConfigurationField value)
    {
        if (NameRules.QualifiedName(key).FirstOrDefault() is { } problem)
            value.Refuse($"is not the name of a label: {problem}");
        else if (key == NodeMtu.Label && NodeMtu.Parse(value.Text()) is null)
            value.Refuse($"should be from {NodeMtu.Least} to {NodeMtu.Most}");
        else if (key == ZoneLabel)
            value.Refuse("give the host a zone instead");
        else if (key == NodeRoles.ControlPlaneLabel)
            value.Refuse("give the host the role control-plane instead");
        value.Check(NameRules.LabelValue);
        return value.Text() ?? "";
    }
}

/// <summary>How SSH reaches a host. What is null is left to <c>~/.ssh/config</c>.</summary>
/// <param name="Host">An address, a name, or an alias of <c>~/.ssh/config</c>.</param>
public sealed record SshSettings(string Host)
{
    public string? User { get; init; }

    public int? Port { get; init; }

    /// <summary>As for <c>ssh -J</c>.</summary>
    public string? JumpHost { get; init; }

    /// <summary>A full path.</summary>
    public string? IdentityFile { get; init; }

    internal static SshSettings From(ConfigurationField ssh, SshSettings defaults, string folder) =>
        defaults with
        {
            User = Word(ssh["user"]) ?? defaults.User,
            Port = ssh["port"].Between(1, 65535) ?? defaults.Port,
            JumpHost = Word(ssh["jumpHost"]) ?? defaults.JumpHost,
            IdentityFile = ssh["identityFile"].LocalPath(folder) ?? defaults.IdentityFile,
        };

    /// <summary>ssh would take a leading dash for an option, and puts some of these words into a shell's command.</summary>
    internal static string? Word(ConfigurationField field)
    {
        field.Check(text =>
            text[0] != '-' && text.All(c => char.IsAsciiLetterOrDigit(c) || "._-@:,[]/%".Contains(c, StringComparison.Ordinal))
                ? []
                : ["should be one word of letters, digits and . _ - @ :, without a dash in front"]
        );
        return field.Text();
    }
}
