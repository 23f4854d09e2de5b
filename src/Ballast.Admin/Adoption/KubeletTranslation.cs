using System.Text.Json.Nodes;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Setup;
using Ballast.ApiMachinery.Yaml;
using Ballast.ComponentBase.Configuration;

namespace Ballast.Admin.Adoption;

/// <summary>Gives Ballast's kubelet the flags and the configuration of the one that runs, and the same container runtime.</summary>
/// <param name="running">The command of upstream's kubelet. Only there do its unit, its drop-ins and their files come together.</param>
internal sealed class KubeletTranslation(Host host, IReadOnlyList<string> running, IComponentChecks checks, AdoptionNotes notes)
{
    private const string Kubelet = "kubelet";
    private const string RuntimeFlag = "container-runtime-endpoint";
    private const string RuntimeField = "containerRuntimeEndpoint";

    /// <summary>Ballast gives these itself, or has no use for them once the node has joined.</summary>
    private static readonly string[] Replaced =
    [
        "bootstrap-kubeconfig",
        "config",
        "hostname-override",
        "kubeconfig",
        "root-dir",
        RuntimeFlag,
    ];

    private readonly ILookup<string, string> _flags = CommandFlags.Of(running);
    private readonly JsonObject _fields = Fields(ConfigurationFile.Read(host.Paths.KubeletConfig));

    /// <summary>What this host's file has other than the one that all share. <c>apply</c> writes the file from these two.</summary>
    public IEnumerable<(string Name, string Text)> Patches(string shared)
    {
        var usual = Fields(ConfigurationFile.Parse(SharedKubeletConfiguration.On(host, shared), SharedKubeletConfiguration.MapName));
        var difference = Difference(usual, _fields);
        foreach (var ownField in new[] { "address", RuntimeField })
            difference.Remove(ownField);
        foreach (var (field, _) in difference)
            notes.Note(Kubelet, field, SettingOutcome.Kept, "in a patch of this host");
        return difference.Count == 0 ? [] : [($"{HostPatches.Kubelet}-adopted+merge.yaml", YamlWriter.Write(difference))];
    }

    public async Task<(Daemon Kubelet, string Configuration)> RenderAsync(
        string program,
        string shared,
        HostPatches? patches,
        bool isControlPlane
    )
    {
        CheckPaths();
        var kubelet = KubeletDaemon.Of(host, program, isControlPlane, withApiServer: true, runsContainers: true, Arguments());
        var configuration = SharedKubeletConfiguration.On(host, shared, patches);
        NoteFlags(CommandFlags.Of(kubelet.Command));
        if (_fields["address"]?.ToString() != $"{host.Address}")
            notes.Note(Kubelet, $"address: {_fields["address"] ?? "0.0.0.0"}", SettingOutcome.Changed, $"{host.Address}");
        var (problem, warnings) = await checks.CheckAsync([.. kubelet.Command.Skip(1)], configuration);
        if (problem is not null)
            notes.Refuse("Settings", $"the kubelet would not start: {problem.ReplaceLineEndings(" ")}");
        foreach (var warning in warnings)
            notes.Note(Kubelet, warning, SettingOutcome.Ineffective);
        return (kubelet, configuration);
    }

    private List<KeyValuePair<string, string>> Arguments()
    {
        var socket = Setting(RuntimeFlag, RuntimeField) ?? "/run/containerd/containerd.sock";
        return
        [
            new("default-pod-network", "false"),
            new("upstream-container-hashes", "true"),
            new(RuntimeFlag, socket.StartsWith('/') ? $"unix://{socket}" : socket),
            new("cgroup-root", Setting("cgroup-root", "cgroupRoot") ?? "/"),
            .. from flag in _flags
            where !Replaced.Contains(flag.Key) && flag.Key != "cgroup-root" && checks.HelpOf(Kubelet, flag.Key) is not null
            from value in flag
            select KeyValuePair.Create(flag.Key, value),
        ];
    }

    private string? Setting(string? flag, string? field) =>
        (_flags[flag ?? ""].LastOrDefault() ?? _fields[field ?? ""]?.ToString()) is { Length: > 0 } value ? value : null;

    private void CheckPaths()
    {
        var paths = host.Paths;
        foreach (
            var (flag, field, usual) in new (string?, string?, string)[]
            {
                ("config", null, paths.KubeletConfig),
                ("kubeconfig", null, paths.Kubeconfig("kubelet.conf")),
                ("root-dir", null, paths.KubeletData),
                ("pod-manifest-path", "staticPodPath", paths.Manifests),
                (null, "podLogsDir", Path.Combine(paths.Logs, "pods")),
            }
        )
        {
            if (Setting(flag, field) is { } path && path.TrimEnd('/') != usual)
                notes.Refuse("Paths", $"the kubelet's {field ?? $"--{flag}"} is {path}, and Ballast's commands look in {usual}");
        }
    }

    private void NoteFlags(ILookup<string, string> after)
    {
        foreach (var flag in _flags)
        {
            var text = CommandFlags.Text(flag.Key, flag);
            if (checks.HelpOf(Kubelet, flag.Key) is null)
                notes.Object(AdoptionNotes.Flags, $"the kubelet has no flag --{flag.Key}, and would run without it");
            if (!after.Contains(flag.Key))
                notes.Note(Kubelet, text, SettingOutcome.Dropped);
            else if (!after[flag.Key].SequenceEqual(flag))
                notes.Note(Kubelet, text, SettingOutcome.Changed, string.Join(' ', after[flag.Key]));
            else if (!Replaced.Contains(flag.Key))
                notes.Note(Kubelet, text, SettingOutcome.Kept, "for apply, put it into kubeletExtraArgs");
        }
        foreach (var flag in after.Where(flag => !_flags.Contains(flag.Key)))
            notes.Note(Kubelet, CommandFlags.Text(flag.Key, flag), SettingOutcome.Added);
    }

    /// <summary>The merge patch (RFC 7386) that makes one of the other.</summary>
    private static JsonObject Difference(JsonObject from, JsonObject to) =>
        new(
            from.Concat(to)
                .Select(field => field.Key)
                .Distinct()
                .Where(key => !JsonNode.DeepEquals(from[key], to[key]))
                .Select(key =>
                    KeyValuePair.Create(
                        key,
                        (from[key], to[key]) is (JsonObject old, JsonObject now) ? Difference(old, now) : to[key]?.DeepClone()
                    )
                )
        );

    private static JsonObject Fields(ConfigurationFile file)
    {
        var document = file.Document("KubeletConfiguration", "kubelet.config.k8s.io/v1beta1").AllowUnknownFields();
        file.Check(problems => new ClusterException(problems));
        return document.Value!.AsObject();
    }
}
