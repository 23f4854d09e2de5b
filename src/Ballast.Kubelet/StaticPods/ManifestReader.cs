using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Validation;
using Ballast.ComponentBase.Configuration;
using Ballast.Kubelet.Pods;
using k8s.Models;

namespace Ballast.Kubelet.StaticPods;

/// <summary>What the API would find wrong with a new pod.</summary>
public delegate IEnumerable<FieldError> PodValidator(JsonObject pod);

/// <summary>Creates a static pod from a manifest's text: upstream's name, uid, annotations and defaults.</summary>
/// <param name="nodeName">This node.</param>
/// <param name="validate">The API's rules.</param>
/// <param name="logsFolder">Has a folder for each pod that runs here.</param>
internal sealed class ManifestReader(string nodeName, PodValidator validate, string logsFolder)
{
    /// <exception cref="FormatException">The text is not a valid pod; the message names every problem.</exception>
    public (StaticPod Pod, IReadOnlyList<string> Warnings) Read(string text, string path, DateTimeOffset now)
    {
        // The uid is derived from the content, so a changed manifest is a different pod and an unchanged one the same pod.
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{nodeName}\0{text}")).AsSpan(0, 16));
        var file = ConfigurationFile.Parse(text, path);
        var document = file.Document();
        var fields = PodManifest.Fields(document);
        var pod = PodManifest.ToPod(document, fields);
        // An older kubelet checked less. What it started keeps running: it may be etcd.
        if (HasRun(hash))
        {
            foreach (var error in Errors(pod, fields))
                document.Warn(error.Field, $"{error.Message}; the pod stays only because it runs already");
        }
        else
            document.Refuse(Errors(pod, fields));
        file.Check(problems => new FormatException(problems));
        return (OnThisNode(pod, hash, now), file.Warnings);
    }

    private bool HasRun(string uid) => Directory.Exists(logsFolder) && Directory.EnumerateDirectories(logsFolder, $"*_{uid}").Any();

    private IEnumerable<FieldError> Errors(V1Pod pod, JsonObject fields)
    {
        var metadata = FieldPath.Of("metadata");
        var name = pod.Metadata?.Name;
        var ns = pod.Metadata?.NamespaceProperty;
        IEnumerable<FieldError> names = string.IsNullOrEmpty(name)
            ? [FieldError.Required(metadata.Child("name"), "")]
            : NameRules
                .DnsSubdomain($"{name}-{nodeName}".ToLowerInvariant())
                .Select(p => FieldError.Invalid(metadata.Child("name"), name, p));
        var namespaces = NameRules.DnsLabel(ns ?? "default").Select(p => FieldError.Invalid(metadata.Child("namespace"), ns, p));
        var containers = pod.Spec?.Containers is { Count: > 0 } ? null : FieldError.Required(FieldPath.Of("spec").Child("containers"), "");
        FieldError[] claims = pod.Spec?.ResourceClaims is { Count: > 0 }
            ? [FieldError.Forbidden(FieldPath.Of("spec").Child("resourceClaims"), "static pods may not use ResourceClaims")]
            : [];
        return [.. names, .. namespaces, .. claims, .. containers is null ? validate(fields) : [containers]];
    }

    private StaticPod OnThisNode(V1Pod pod, string hash, DateTimeOffset now)
    {
        pod.Metadata.Name = $"{pod.Metadata.Name}-{nodeName}".ToLowerInvariant();
        pod.Metadata.NamespaceProperty ??= "default";
        pod.Metadata.Uid = hash;
        pod.Metadata.Annotations = new Dictionary<string, string>(pod.Metadata.Annotations ?? new Dictionary<string, string>())
        {
            [PodExtensions.HashAnnotation] = hash,
            [PodExtensions.SeenAnnotation] = now.UtcDateTime.ToString(
                "yyyy-MM-dd'T'HH:mm:ss.fffffff00'Z'",
                System.Globalization.CultureInfo.InvariantCulture
            ),
            [PodExtensions.SourceAnnotation] = "file",
        };
        pod.Spec.NodeName = nodeName;
        pod.Spec.RestartPolicy ??= RestartPolicy.Always;
        // No taint evicts a static pod: only its manifest controls it.
        pod.Spec.Tolerations = [.. pod.Spec.Tolerations ?? [], new V1Toleration { OperatorProperty = "Exists", Effect = "NoExecute" }];
        pod.Status = new V1PodStatus { Phase = PodPhase.Pending };
        return new StaticPod(pod);
    }
}
