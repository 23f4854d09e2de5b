using Ballast.ApiMachinery.Objects;

namespace Ballast.ControllerManager.Tests.Twins;

/// <summary>What happens to one workload, its Service and its budget. The steps depend on the seed alone.</summary>
internal sealed class History
{
    private const string Selector = "selector: {matchLabels: {app: web}}";

    private static readonly DateTime Start = DateTime.UtcNow.Date.AddDays(-2);
    private static readonly string[] Resources =
    [
        "deployments",
        "statefulsets",
        "daemonsets",
        "jobs",
        "deployments",
        "statefulsets",
        "jobs",
        "cronjobs",
    ];

    private readonly Random _random;
    private readonly string _resource;
    private readonly string _spec;
    private readonly List<string> _steps = [];
    private bool _exists;

    public History(int number, Random random)
    {
        (_random, _resource) = (random, Resources[number % Resources.Length]);
        Namespace = $"history{number}";
        _spec = Spec();
    }

    public string Namespace { get; }

    private bool IsBatch => _resource is "jobs" or "cronjobs";

    /// <summary>Draws a step, for each twin to take.</summary>
    public Func<Twin, Task> Next()
    {
        var (text, move) =
            _steps.Count == 0 ? Surroundings()
            // While old pods hold the names, upstream stops at the first. We make the claims of the others already.
            : _steps[^1] == "delete it: Background" ? OnPods("its pods go", pods => pods.AdvanceAsync())
            : !_exists ? Create()
            : _random.Next(100) switch
            {
                < 35 => OnPods("old pods go and new ones start", pods => pods.AdvanceAsync()),
                < 42 => OnPods("new pods start", pods => pods.StartAsync()),
                < 64 => Mishap(),
                < 94 => Change(),
                < 97 => Patch("services/web", $"spec: {{ports: [{{port: 80, targetPort: {Any("http", "9090", "nowhere")}}}]}}"),
                _ => Delete(),
            };
        _steps.Add(text);
        return move;
    }

    public override string ToString() => $"{Namespace}:\n  {string.Join("\n  ", _steps)}";

    private string Spec() =>
        _resource switch
        {
            "deployments" => $"{Selector}, {Template()}, replicas: {Any(1, 3, 4)}, revisionHistoryLimit: {Any(1, 10)}, strategy: "
                + Any(
                    "{}",
                    "{type: Recreate}",
                    "{rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}",
                    "{rollingUpdate: {maxSurge: 2, maxUnavailable: 0}}"
                ),
            "statefulsets" => $"{Selector}, {Template()}, replicas: {Any(2, 3)}, serviceName: web, revisionHistoryLimit: {Any(0, 10)}, "
                + $"podManagementPolicy: {Any("OrderedReady", "Parallel")}, updateStrategy: {Any("{}", "{type: RollingUpdate}")}, "
                + $"persistentVolumeClaimRetentionPolicy: {{whenScaled: {Any("Retain", "Delete")}, "
                + $"whenDeleted: {Any("Retain", "Delete")}}}, "
                + "volumeClaimTemplates: [{metadata: {name: data}, "
                + "spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1}}}}]",
            "daemonsets" =>
                $"{Selector}, {Template($"nodeSelector: {{{Namespace}: wanted}}, ")}, revisionHistoryLimit: {Any(1, 10)}, updateStrategy: "
                    + Any(
                        "{}",
                        "{type: OnDelete}",
                        "{rollingUpdate: {maxUnavailable: 2}}",
                        "{rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}"
                    ),
            "jobs" => $"{Template("restartPolicy: Never, ")}, parallelism: 3, {Any("completions: 5", "backoffLimit: 2", Indexed())}"
                + FailurePolicy(),
            _ => $"schedule: '@every 1000h', concurrencyPolicy: {Any("Allow", "Forbid", "Replace")}, successfulJobsHistoryLimit: 1, "
                + $"timeZone: {Any("Etc/UTC", "America/St_Johns")}, "
                + $"jobTemplate: {{spec: {{{Template("restartPolicy: Never, ")}, backoffLimit: 0}}}}",
        };

    private string Indexed() =>
        "completionMode: Indexed, completions: 4, "
        + Any(
            "backoffLimit: 3",
            "backoffLimitPerIndex: 1",
            "backoffLimitPerIndex: 0, maxFailedIndexes: 1",
            "successPolicy: {rules: [{succeededCount: 1}]}"
        );

    private string FailurePolicy() =>
        Any(
            "",
            ", podReplacementPolicy: Failed",
            $", podFailurePolicy: {{rules: [{{action: {Any("Ignore", "FailJob")}, onExitCodes: {{operator: In, values: [42]}}}}]}}"
        );

    private static string Template(string more = "", string image = "one") =>
        $"template: {{metadata: {{labels: {{app: web}}}}, spec: {{{more}automountServiceAccountToken: false, "
        + $"containers: [{{name: app, image: {image}, ports: [{{name: http, containerPort: 8080}}]}}]}}}}";

    private (string, Func<Twin, Task>) Surroundings()
    {
        var service = Any("type: ClusterIP", "clusterIP: None", "publishNotReadyAddresses: true", "trafficDistribution: PreferSameNode");
        var budget = IsBatch ? "minAvailable: 1" : Any("minAvailable: 1", "minAvailable: 60%", "maxUnavailable: 1");
        return ($"a Service with {service}, a budget with {budget}", CreateAsync);

        async Task CreateAsync(Twin twin)
        {
            await twin.CreateAsync(
                Namespace,
                "services",
                Named($"{service}, selector: {{app: web}}, ports: [{{port: 80, targetPort: http}}]")
            );
            await twin.CreateAsync(Namespace, "poddisruptionbudgets", Named($"{budget}, {Selector}"));
        }
    }

    private (string, Func<Twin, Task>) Create()
    {
        _exists = true;
        return ($"create {_resource}: {_spec}", twin => twin.CreateAsync(Namespace, _resource, Named(_spec)));
    }

    private (string, Func<Twin, Task>) Delete()
    {
        _exists = false;
        var policy = _resource is "deployments" or "statefulsets" ? Any("Background", "Orphan") : "Background";
        return ($"delete it: {policy}", twin => twin.DeleteAsync(Namespace, $"{_resource}/web", $"propagationPolicy: {policy}"));
    }

    private (string, Func<Twin, Task>) Mishap()
    {
        var (choice, code) = (_random.Next(60), IsBatch ? Any(0, 0, 1, 42) : 1);
        // Without a partition, upstream brings a failed pod back by a status that still counts it. We go by the pods that are left.
        // And its Recreate rollout wakes up only when no pod at all is left, so a failed one stalls it.
        var mayFail =
            !_spec.Contains("updateStrategy: {type: RollingUpdate}", StringComparison.Ordinal)
            && !_spec.Contains("Recreate", StringComparison.Ordinal);
        var kinds =
            IsBatch ? 6
            : mayFail ? 3
            : 2;
        return _random.Next(kinds) switch
        {
            0 => OnPods($"pod {choice} changes its readiness", pods => pods.OneAsync(choice, (moves, pod) => moves.FlipAsync(pod))),
            1 => OnPods($"pod {choice} is deleted", pods => pods.OneAsync(choice, (moves, pod) => moves.DeleteAsync(pod))),
            _ => OnPods($"pod {choice} exits with {code}", pods => pods.OneAsync(choice, (moves, pod) => moves.EndAsync(pod, code))),
        };
    }

    /// <summary>There are few images, so many updates are rollbacks.</summary>
    private (string, Func<Twin, Task>) Change()
    {
        var (image, size, flag) = (
            Template(image: Any("one", "two", "three", "hang")),
            $"replicas: {_random.Next(6)}",
            Any("true", "false", "false")
        );
        var choice = _random.Next(60);
        return (_resource, _random.Next(4)) switch
        {
            ("deployments", _) => Edit(Any(image, image, size, $"paused: {flag}")),
            ("statefulsets", _) => Edit(Any(image, image, size, $"updateStrategy: {{rollingUpdate: {{partition: {_random.Next(3)}}}}}")),
            ("daemonsets", 0) => OnPods($"the node of pod {choice} is unwanted", pods =>
                pods.OneAsync(choice, (moves, pod) => moves.LeaveNodeAsync(pod))
            ),
            ("daemonsets", 1) => ("all nodes are wanted", twin =>
                Task.WhenAll(Twin.Nodes.Select(n => twin.LabelNodeAsync(n, Namespace, "wanted")))
            ),
            ("daemonsets", _) => Edit(image),
            ("cronjobs", > 0) => Patch(
                "cronjobs/web/status",
                $"status: {{lastScheduleTime: '{KubernetesTime.Format(Now.AddHours(-1000))}'}}"
            ),
            // Which of several equal indexes is given up is left to chance.
            ("jobs", 0) when !_spec.Contains("Indexed", StringComparison.Ordinal) => Edit($"parallelism: {_random.Next(1, 5)}"),
            _ => Edit($"suspend: {flag}"),
        };
    }

    private DateTime Now => Start.AddMinutes(_steps.Count);

    private (string, Func<Twin, Task>) Edit(string fields) => Patch($"{_resource}/web", $"spec: {{{fields}}}");

    private (string, Func<Twin, Task>) Patch(string path, string yaml) =>
        ($"patch {path}: {yaml}", twin => twin.PatchAsync(Namespace, path, yaml));

    private (string, Func<Twin, Task>) OnPods(string text, Func<PodMoves, Task> move) => (text, twin => move(new(twin, Namespace, Now)));

    private static string Named(string spec) => $"{{metadata: {{name: web}}, spec: {{{spec}}}}}";

    private T Any<T>(params T[] choices) => choices[_random.Next(choices.Length)];
}
