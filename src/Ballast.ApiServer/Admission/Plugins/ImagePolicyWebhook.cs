using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Configuration;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;
using Ballast.ComponentBase.Caching;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Configuration;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Admission.Plugins;

/// <summary>Asks a webhook whether a pod's images may run.</summary>
internal sealed class ImagePolicyWebhook : IValidatingAdmission
{
    private const string AuditPrefix = "imagepolicywebhook.image-policy.k8s.io/";
    private const string FailedOpen = "alpha.image-policy.k8s.io/failed-open";
    private static readonly ConfigurationKind<Document> Kind = new("imagePolicy") { Validate = document => Field.Collect(document, Check) };

    private readonly Settings _settings;
    private readonly KubeconfigWebhook _webhook;
    private readonly ExpiringCache<Verdict> _verdicts;
    private readonly ILogger _log;

    /// <exception cref="FormatException">The configuration, or its kubeconfig, is wrong.</exception>
    public ImagePolicyWebhook(ConfigurationField configuration, ComponentContext context)
    {
        _settings = Kind.Read(configuration).ImagePolicy;
        _webhook = new(WebhookKubeconfig.Load(_settings.KubeConfigFile, context), context.Time)
        {
            Backoff = TimeSpan.FromMilliseconds(Effective(_settings.RetryBackoff, 500)),
        };
        _verdicts = new(1024, context.Time);
        _log = context.Logs.CreateLogger<ImagePolicyWebhook>();
    }

    public string Name => "ImagePolicyWebhook";

    public bool Handles(AdmissionOperation operation) => operation is AdmissionOperation.Create or AdmissionOperation.Update;

    public async ValueTask ValidateAsync(AdmissionAttributes attributes, CancellationToken cancel)
    {
        if (!attributes.Is("", "pods") && !attributes.Is("", "pods", "ephemeralcontainers"))
            return;
        try
        {
            var verdict = await ReviewAsync(attributes.Document!, attributes.Request.Namespace, cancel);
            foreach (var (key, value) in verdict.AuditAnnotations)
                attributes.Request.AuditAnnotations?.Add(AuditPrefix + key, value);
            if (!verdict.Allowed)
                throw attributes.Forbid(
                    verdict.Reason.Length > 0
                        ? $"image policy webhook backend denied one or more images: {verdict.Reason}"
                        : "one or more images rejected by webhook backend"
                );
        }
        catch (WebhookUnavailableException failure)
        {
            if (!_settings.DefaultAllow)
                throw attributes.Forbid(failure.Message);
            _log.LogWarning("Pod {Pod} is allowed although the image policy webhook failed: {Error}", attributes.Name, failure.Message);
            attributes.Request.AuditAnnotations?.Add(AuditPrefix + "failed-open", "true");
            attributes.Document!.Metadata.ObjectAt("annotations")[FailedOpen] = "true";
        }
    }

    private async Task<Verdict> ReviewAsync(JsonObject pod, string ns, CancellationToken cancel)
    {
        var annotations = pod.Annotations?.DeepClone().AsObject();
        annotations?.RemoveAll(key => !key.Contains(".image-policy.k8s.io/", StringComparison.Ordinal));
        var spec = new JsonObject
        {
            ["containers"] = new JsonArray([.. PodReferences.Images(pod).Select(image => new JsonObject { ["image"] = image })]),
            ["annotations"] = annotations,
            ["namespace"] = ns,
        }.WithoutEmpty();
        var question = spec.ToJsonString();
        if (_verdicts.TryGet(question, out var verdict))
            return verdict;

        var status = await _webhook.ReviewAsync("imagepolicy.k8s.io/v1alpha1", "ImageReview", spec, cancel);
        verdict = new(
            status.Bool("allowed") == true,
            status.Text("reason"),
            [.. (status.Object("auditAnnotations") ?? []).Select(a => (a.Key, $"{a.Value}"))]
        );
        _verdicts.Set(
            question,
            verdict,
            TimeSpan.FromSeconds(verdict.Allowed ? Effective(_settings.AllowTTL, 300) : Effective(_settings.DenyTTL, 30))
        );
        return verdict;
    }

    /// <summary>0 stands for the default, and -1 for none.</summary>
    private static int Effective(int setting, int byDefault) => setting == 0 ? byDefault : Math.Max(0, setting);

    private static void Check(Field root)
    {
        var policy = root["imagePolicy"];
        policy["kubeConfigFile"].Required();
        policy["allowTTL"].InRange(-1, 1800);
        policy["denyTTL"].InRange(-1, 1800);
        policy["retryBackoff"].InRange(-1, 300_000);
    }

    internal sealed record Document(Settings ImagePolicy);

    internal sealed record Settings(string KubeConfigFile, int AllowTTL, int DenyTTL, int RetryBackoff, bool DefaultAllow);

    private sealed record Verdict(bool Allowed, string Reason, IReadOnlyList<(string, string)> AuditAnnotations);
}
