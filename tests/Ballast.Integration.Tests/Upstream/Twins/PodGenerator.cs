using Ballast.Integration.Tests.Applications;

namespace Ballast.Integration.Tests.Upstream.Twins;

/// <summary>
/// Draws the specs of pods whose containers play <c>actor.sh</c>. Each comes to rest somewhere: running, finished, in a backoff, or
/// stuck on its way up. It is deleted there.
/// </summary>
internal sealed class PodGenerator(Random random)
{
    /// <summary>The seconds of a preStop hook that outlasts every grace period.</summary>
    public const int EndlessHook = 60;

    /// <summary>What the pods refer to.</summary>
    public static readonly (string Resource, string Yaml)[] Objects =
    [
        ("configmaps", "kind: ConfigMap\nmetadata: {name: settings}\ndata: {color: blue, odd-name: $(POD), size: \"3\"}"),
        ("secrets", "kind: Secret\nmetadata: {name: login}\nstringData: {user: ada, word: open}"),
        ("services", "kind: Service\nmetadata: {name: db}\nspec: {clusterIP: None}"),
    ];

    private static readonly string[] Volumes =
    [
        "emptyDir: {}",
        "emptyDir: {medium: Memory}",
        "emptyDir: {medium: Memory, sizeLimit: 8Mi}",
        "configMap: {name: settings}",
        "configMap: {name: settings, defaultMode: 256, items: [{key: color, path: deep/color, mode: 420}, {key: size, path: size}]}",
        "configMap: {name: absent, optional: true}",
        "secret: {secretName: login, defaultMode: 288}",
        "downwardAPI: {items: [{path: labels, fieldRef: {fieldPath: metadata.labels}}, "
            + "{path: cpu, resourceFieldRef: {containerName: app-1, resource: requests.cpu, divisor: 1m}}]}",
        "projected: {sources: [{configMap: {name: settings}}, {secret: {name: login, items: [{key: user, path: who}]}}]}",
    ];

    private static readonly string[] Variables =
    [
        "{name: GREETING, value: 'hello $(POD), $$(POD) and $(UNKNOWN)'}",
        "{name: ADDRESS, valueFrom: {fieldRef: {fieldPath: status.podIP}}}",
        "{name: HOSTS, valueFrom: {fieldRef: {fieldPath: status.hostIPs}}}",
        "{name: MEMORY, valueFrom: {resourceFieldRef: {resource: requests.memory, divisor: 1Mi}}}",
        "{name: COLOR, valueFrom: {configMapKeyRef: {name: settings, key: color}}}",
        "{name: MAYBE, valueFrom: {secretKeyRef: {name: login, key: absent, optional: true}}}",
        "{name: KUBERNETES_SERVICE_PORT, value: '1'}",
    ];

    private const string Limits = "resources: {requests: {cpu: 1m}, limits: {cpu: 755m, memory: 64Mi}}";

    private int _port;
    private bool _hasLimitedSidecar;

    public string Next()
    {
        (_port, _hasLimitedSidecar) = (8000, false);
        var policy = Pick("Always", "Always", "OnFailure", "Never");
        var init = Enumerable.Range(1, Pick(0, 0, 1, 2, 3)).Select(n => Pick(true, false) ? Sidecar($"sidecar-{n}") : Init($"init-{n}"));
        var apps = Enumerable.Range(1, Pick(1, 1, 2)).Select(n => App($"app-{n}", policy));
        string?[] fields =
        [
            $"restartPolicy: {policy}",
            $"terminationGracePeriodSeconds: {Pick(8, 12)}",
            $"initContainers: [\n    {string.Join(",\n    ", init)}]",
            $"containers: [\n    {string.Join(",\n    ", apps)}]",
            $"volumes: [{{name: twins, hostPath: {{path: /srv/twins}}}}, {{name: scratch, emptyDir: {{}}}}, "
                + $"{{name: v, {Maybe(30, "secret: {secretName: absent}") ?? Pick(Volumes)}}}]",
            Maybe(
                3,
                "securityContext: {runAsUser: 1000, fsGroup: 2000}",
                "securityContext: {runAsGroup: 5, runAsUser: 7, supplementalGroups: [9]}"
            ),
            Maybe(4, "hostname: one, subdomain: db", "hostname: one, subdomain: db, setHostnameAsFQDN: true"),
            Maybe(4, "hostAliases: [{ip: 192.0.2.1, hostnames: [a, b]}]"),
            Maybe(
                4,
                "dnsPolicy: Default",
                "dnsConfig: {nameservers: [192.0.2.53], searches: [example.com], options: [{name: ndots, value: '2'}]}"
            ),
            Maybe(6, "automountServiceAccountToken: false", "readinessGates: [{conditionType: example.com/gate}]"),
            Maybe(8, "shareProcessNamespace: true"),
        ];
        return string.Join(",\n  ", fields.OfType<string>());
    }

    private string Init(string name) => Container(name, Pick("0", "0", "0", "0", "1 0", "3", "stay"));

    private string Sidecar(string name) =>
        Maybe(4, "startupProbe") is { } probe
            ? Container(name, "stay", "restartPolicy: Always", Probe(probe, Pick("alive", "alive", "absent"), 100))
            : Container(name, "stay", "restartPolicy: Always", Hooks());

    private string App(string name, string policy) =>
        random.Next(12) switch
        {
            < 3 => Container(name, "stay", Hooks(), Maybe(2, Readiness())),
            3 => Container(name, "stay", Readiness(), Probe("startupProbe", Pick("alive", "absent"), 100)),
            4 => Container(name, "sick stay", Probe(Pick("livenessProbe", "startupProbe"), "alive", 2), Hooks()),
            5 => Container(name, Pick("1 stay", "0 stay", "1 2 stay", "1 0")),
            6 or 7 => Container(name, Pick("0", "1", "2"), Maybe(2, "terminationMessagePolicy: FallbackToLogsOnError")),
            8 => Container(
                name,
                "42 1",
                "restartPolicy: Never, restartPolicyRules: [{action: Restart, exitCodes: {operator: In, values: [42]}}]"
            ),
            9 => Container(name, "oom stay"),
            10 when policy == "Never" => Container(name, "stay", $"lifecycle: {{postStart: {Hook(name, "postStart", 2, 1)}}}"),
            _ => Broken(name),
        };

    private string Broken(string name) =>
        $"{{name: {name}, "
        + Pick(
            "image: localhost/absent, imagePullPolicy: Never",
            "image: localhost/Not_A_Name",
            $"image: '{ContainerCluster.Image}', command: [/absent]",
            $"image: '{ContainerCluster.Image}', command: [sleep, '999'], securityContext: {{runAsUser: 0, runAsNonRoot: true}}",
            $"image: '{ContainerCluster.Image}', command: [sleep, '999'], envFrom: [{{configMapRef: {{name: absent}}}}]",
            $"image: '{ContainerCluster.Image}', command: [sleep, '999'], "
                + "env: [{name: A, valueFrom: {secretKeyRef: {name: login, key: absent}}}]"
        )
        + "}";

    private string Container(string name, string runs, params string?[] more)
    {
        var onTerm = Pick("0", "0", "143", "slow", "ignore");
        string[] variables =
        [
            "{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}",
            "{name: FOLDER, value: /twins}",
            .. Variables.Where(_ => random.Next(4) == 0),
        ];
        string?[] mounts =
        [
            "{name: twins, mountPath: /twins}",
            $"{{name: v, mountPath: /v, readOnly: {Pick("false", "false", "true")}}}",
            Maybe(4, $"{{name: scratch, mountPath: /sub, subPath: {name}/a}}", "{name: scratch, mountPath: /sub, subPathExpr: $(POD)}"),
        ];
        string?[] fields =
        [
            $"name: {name}, image: '{ContainerCluster.Image}'",
            $"command: [sh, /twins/actor.sh, main, {name}, '{++_port}', '{onTerm}', '{string.Join("', '", runs.Split(' '))}']",
            $"env: [{string.Join(", ", variables)}], volumeMounts: [{string.Join(", ", mounts.OfType<string>())}]",
            Maybe(4, "envFrom: [{configMapRef: {name: settings}}]", "envFrom: [{prefix: S_, secretRef: {name: login}}]"),
            runs.StartsWith("oom", StringComparison.Ordinal) ? "resources: {limits: {memory: 32Mi}}" : Resources(name),
            Maybe(
                4,
                "securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false}",
                "securityContext: {capabilities: {drop: [NET_RAW], add: [NET_ADMIN]}, seccompProfile: {type: RuntimeDefault}}"
            ),
            Maybe(6, "workingDir: /tmp"),
            .. more,
        ];
        return $"{{{string.Join(", ", fields.OfType<string>()).Replace("NAME", name, StringComparison.Ordinal)}}}";
    }

    /// <summary>After a sidecar with limits, upstream takes every init container for limited, and Ballast does not.</summary>
    private string? Resources(string name)
    {
        var resources = Maybe(2, "resources: {requests: {cpu: 3m, memory: 20Mi}}", Limits);
        _hasLimitedSidecar |= resources == Limits && name.StartsWith("sidecar", StringComparison.Ordinal);
        return _hasLimitedSidecar && !name.StartsWith("app", StringComparison.Ordinal) ? Limits : resources;
    }

    private string? Hooks() =>
        Maybe(
            2,
            $"lifecycle: {{postStart: {Hook("NAME", "postStart", 1, 0)}}}",
            $"lifecycle: {{preStop: {Hook("NAME", "preStop", 1, Pick(0, 1))}}}",
            $"lifecycle: {{preStop: {Hook("NAME", "preStop", EndlessHook, 0)}}}",
            "lifecycle: {preStop: {sleep: {seconds: 2}}}"
        );

    private static string Hook(string container, string kind, int seconds, int code) =>
        $"{{exec: {{command: [sh, /twins/actor.sh, hook, {container}, {kind}, '{seconds}', '{code}']}}}}";

    private string Readiness() =>
        Maybe(
            3,
            "readinessProbe: {exec: {command: [test, -d, $(FOLDER)]}, periodSeconds: 5, timeoutSeconds: 9}",
            "readinessProbe: {exec: {command: [sh, -c, 'echo not yet; exit 1']}, periodSeconds: 5, timeoutSeconds: 9}",
            "readinessProbe: {tcpSocket: {port: 1}, periodSeconds: 2}"
        ) ?? Probe("readinessProbe", Pick("ready", "ready", "absent", "folder"), 1);

    /// <summary>For the container that is drawn next, whose web server has these files.</summary>
    private string Probe(string kind, string file, int failures) =>
        $"{kind}: {{httpGet: {{path: /{file}, port: {_port + 1}}}, initialDelaySeconds: 3, periodSeconds: 1, timeoutSeconds: 5, "
        + $"failureThreshold: {failures}}}";

    private T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];

    private string? Maybe(int oneIn, params string[] choices) => random.Next(oneIn) == 0 ? Pick(choices) : null;
}
