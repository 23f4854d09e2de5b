using Ballast.ComponentBase.Configuration;
using k8s.Models;

namespace Ballast.Kubelet.Configuration;

/// <summary>Upstream's flags and fields for <see cref="NodeOptions"/>.</summary>
internal sealed class NodeFlags(Settings settings)
{
    private readonly Setting<bool> _register = settings.Bool(
        "register-node",
        "registerNode",
        true,
        "Register the Node with the API server."
    );
    private readonly Setting<IReadOnlyList<string>> _taints = settings.List(
        "register-with-taints",
        "registerWithTaints",
        "Taints to register with, as key=value:effect.",
        field => field.Items().Select(TaintAsFlag)
    );
    private readonly Setting<IReadOnlyDictionary<string, string>> _labels = settings.Map("node-labels", null, "Labels to register with.");
    private readonly Setting<IReadOnlyDictionary<string, string>> _capacity = settings.Map(
        "node-capacity",
        null,
        "The capacity to report instead of the machine's real capacity: cpu=4,memory=8Gi."
    );
    private readonly Setting<int> _maxPods = settings.Int("max-pods", "maxPods", 110, "The maximum number of pods.", zeroIsUnset: true);
    private readonly Setting<int> _podsPerCore = settings.Int("pods-per-core", "podsPerCore", 0, "Lowers that to so many for each core.");
    private readonly Setting<string> _cloud = settings.String(
        "cloud-provider",
        null,
        "",
        "\"external\" if a cloud controller manager initializes the Node and sets its addresses."
    );
    private readonly Setting<string> _providerID = settings.String("provider-id", "providerID", "", "What the cloud calls this machine.");
    private readonly Setting<TimeSpan> _update = settings.Duration(
        "node-status-update-frequency",
        "nodeStatusUpdateFrequency",
        TimeSpan.FromSeconds(10),
        "How often the Node's status is computed."
    );
    private readonly Setting<int> _maxImages = settings.Int(
        "node-status-max-images",
        "nodeStatusMaxImages",
        50,
        "How many images the Node's status lists; -1 for all."
    );
    private readonly Setting<TimeSpan> _report = settings.Duration(null, "nodeStatusReportFrequency", TimeSpan.FromMinutes(5));
    private readonly Setting<int> _lease = settings.Int(null, "nodeLeaseDurationSeconds", 40, zeroIsUnset: true);

    public NodeOptions Read()
    {
        var maxPods = _maxPods.Demand(count => count >= 0, "must not be negative");
        var perCore = _podsPerCore.Demand(count => count >= 0, "must not be negative");
        return new(
            _register.Value,
            _taints.Parse(all => all.Select(Taint).ToList()) ?? [],
            _labels.Value,
            _capacity.Value,
            perCore > 0 ? (int)Math.Min(maxPods, (long)perCore * Nodes.Machine.Cpus()) : maxPods,
            _update.OrDefault(period => period > TimeSpan.Zero, "is not positive"),
            _report.Value,
            TimeSpan.FromSeconds(_lease.Demand(seconds => seconds > 0, "must be positive"))
        )
        {
            HasExternalCloud = _cloud.Demand(name => name is "" or "external", "must be external, or empty for no cloud") == "external",
            MaxImages = _maxImages.Value,
            ProviderID = _providerID.Value.Length > 0 ? _providerID.Value : null,
        };
    }

    private static string TaintAsFlag(ConfigurationField taint)
    {
        taint["timeAdded"].Ignore("a taint's time is that of the registration");
        return $"{taint["key"].Text()}{(taint["value"].Text() is { } value ? "=" + value : "")}:{taint["effect"].Text()}";
    }

    /// <summary>A wrong effect does no harm to a Node that exists. It is kept, or a new one would register without its taint.</summary>
    private V1Taint Taint(string text)
    {
        if (text.LastIndexOf(':') is not (> 0 and var colon))
            throw new FormatException($"\"{text}\" is not key=value:effect");
        var pair = text[..colon].Split('=', 2);
        var effect = text[(colon + 1)..];
        if (effect is not ("NoSchedule" or "PreferNoSchedule" or "NoExecute"))
            _taints.Warn($"a new Node with \"{text}\" will be refused: the effect must be NoSchedule, PreferNoSchedule or NoExecute");
        return new()
        {
            Key = pair[0],
            Value = pair.ElementAtOrDefault(1),
            Effect = effect,
        };
    }
}
