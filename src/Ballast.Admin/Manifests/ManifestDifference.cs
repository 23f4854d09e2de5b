using System.Text.Json.Nodes;
using Ballast.Admin.Hosts;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Flags;
using k8s.Models;

namespace Ballast.Admin.Manifests;

/// <summary>What differs between two manifests of one component, in words.</summary>
public static class ManifestDifference
{
    /// <summary>Empty if they are equivalent.</summary>
    /// <param name="current">The current manifest.</param>
    /// <param name="wanted">The desired manifest.</param>
    /// <param name="kubeletProgram">What runs if a manifest names no program.</param>
    public static IReadOnlyList<HostChange> Changes(string current, string wanted, string? kubeletProgram)
    {
        var before = Parse(current);
        var after = Parse(wanted);
        var program = ProgramOf(before) ?? kubeletProgram ?? "?";
        var next = ProgramOf(after) ?? kubeletProgram ?? "?";
        List<HostChange> changes = program == next ? [] : [new(ChangeKind.Program, $"program {program} → {next}")];
        changes.AddRange(Flags(before, after));
        if (Image(before) != Image(after))
            changes.Add(new(ChangeKind.Image, $"image {Image(before)} → {Image(after)}"));
        var fields = Fields(before, after).Except(changes.Count == 0 ? [] : ["command", "image"]);
        return
        [
            .. changes,
            .. fields.Select(name => new HostChange(ChangeKind.Setting, name == "command" ? "the form of the command" : name)),
        ];
    }

    /// <inheritdoc cref="Changes"/>
    public static IReadOnlyList<string> Of(string current, string wanted, string? kubeletProgram) =>
        [.. Changes(current, wanted, kubeletProgram).Select(change => change.Text)];

    /// <summary>The fields of the pod, and of the component's container, that differ.</summary>
    internal static IEnumerable<string> Fields(V1Pod before, V1Pod after)
    {
        return PartsOf(before)
            .Zip(PartsOf(after))
            .SelectMany(parts =>
                parts
                    .First.Concat(parts.Second)
                    .Select(entry => entry.Key)
                    .Where(key => !JsonNode.DeepEquals(parts.First[key], parts.Second[key]))
            )
            .Distinct();

        static JsonObject[] PartsOf(V1Pod pod)
        {
            var document = JsonCodec.Api.SerializeToNode(pod)!;
            var containers = document["spec"]!["containers"]!.AsArray();
            var component = containers[0]!.AsObject();
            containers.RemoveAt(0);
            return [document["metadata"]!.AsObject(), document["spec"]!.AsObject(), component];
        }
    }

    /// <exception cref="ClusterException">It is not the manifest of a component.</exception>
    public static V1Pod Parse(string manifest, string name = "the manifest")
    {
        var file = ConfigurationFile.Parse(manifest, name);
        var document = file.Document();
        var pod = PodManifest.ToPod(document, PodManifest.Fields(document));
        if (pod is not { Metadata: not null, Spec.Containers: [{ Image: not null, Command: [_, ..] }, ..] })
            document["spec"]["containers"].Refuse("must begin with the component, which has an image and a command");
        file.Check(problems => new ClusterException(problems));
        return pod;
    }

    /// <inheritdoc cref="Parse"/>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static V1Pod Read(string path) => Parse(ConfigurationFile.ReadText(path), path);

    /// <summary>The command from the component's name on.</summary>
    public static IReadOnlyList<string> CommandOf(V1Pod pod)
    {
        var command = pod.Spec.Containers[0].Command;
        return ProgramOf(pod) is null ? [.. command] : [.. command.Skip(1)];
    }

    /// <summary>The executable that the manifest names; null if it is the kubelet's own.</summary>
    public static string? ProgramOf(V1Pod pod) =>
        pod.Spec.Containers[0].Command is [var program, var component, ..]
        && component == pod.Spec.Containers[0].Name
        && Path.IsPathRooted(program)
            ? program
            : null;

    /// <summary>The value of a flag; null if it is not given.</summary>
    public static string? FlagOf(V1Pod pod, string name) =>
        CommandOf(pod).LastOrDefault(word => word.StartsWith($"--{name}=", StringComparison.Ordinal))?[(name.Length + 3)..];

    /// <summary><c>v0.1.0</c> of <c>ballast/kube-apiserver:v0.1.0</c>.</summary>
    public static string VersionOf(V1Pod pod) => Image(pod)[(Image(pod).LastIndexOf(':') + 1)..];

    private static string Image(V1Pod pod) => pod.Spec.Containers[0].Image;

    private static IEnumerable<HostChange> Flags(V1Pod before, V1Pod after)
    {
        var old = ByName(before);
        var wanted = ByName(after);
        foreach (var name in old.Select(f => f.Key).Union(wanted.Select(f => f.Key)))
        {
            var was = Values(old, name);
            var becomes = Values(wanted, name);
            if (was.SequenceEqual(becomes))
                continue;
            var text =
                becomes.Count == 0 ? $"{name} removed"
                : was.Count == 0 ? Given(name, becomes)
                : $"{Given(name, was)} → {string.Join(',', becomes)}";
            yield return new(name == $"--{EmulatedVersionFlag.Name}" ? ChangeKind.KubernetesVersion : ChangeKind.Setting, text);
        }

        static ILookup<string, string> ByName(V1Pod pod) =>
            CommandOf(pod).Skip(1).Select(f => f.Split('=', 2)).ToLookup(f => f[0], f => f.Length > 1 ? f[1] : "");

        static List<string> Values(ILookup<string, string> flags, string name) => [.. flags[name]];

        static string Given(string name, List<string> values) => $"{name}={string.Join(',', values)}";
    }
}
