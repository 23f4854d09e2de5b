using Ballast.ComponentBase.Processes;
using Ballast.Integration.Tests.Clusters;
using Ballast.Integration.Tests.Hosts.AddOns;

namespace Ballast.Integration.Tests.Applications;

public sealed class VolumeTests(ContainerCluster fixture) : ApplicationTest(fixture)
{
    private const string Worker = "worker-1";

    [Fact]
    public async Task A_local_volume_has_its_mount_options_and_its_group()
    {
        Directory.CreateDirectory(Path.Combine(Cluster.HostFolder(Worker), Namespace));
        await ApplyAsync(
            $$"""
            apiVersion: v1
            kind: PersistentVolume
            metadata: {name: {{Namespace}}, annotations: {pv.beta.kubernetes.io/gid: "4321"} }
            spec:
              accessModes: [ReadWriteOnce]
              capacity: {storage: 1Mi}
              storageClassName: {{Namespace}}
              mountOptions: [ro, noexec]
              local: {path: {{Path.Combine(Cluster.HostFolder(Worker), Namespace)}} }
              nodeAffinity: {required: {nodeSelectorTerms: [matchFields: [{key: metadata.name, operator: In, values: [{{Worker}}]}]]} }
            ---
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: {name: data}
            spec: {storageClassName: {{Namespace}}, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi} } }
            """
        );
        await CreatePodAsync(
            "app",
            Worker,
            "sleep 1000",
            "volumeMounts: [{name: v, mountPath: /v}]",
            "volumes: [{name: v, persistentVolumeClaim: {claimName: data}}]"
        );
        await ReadyAsync("app");

        var seen = await KubectlAsync("exec", "app", "--", "sh", "-c", "id -G; grep ' /v ' /proc/mounts");

        await KubectlAsync("delete", "pv", Namespace, "--wait=false");
        // Since 1.2, runc resets the flags of every bind mount: docs/reference/limits.md#volumes.
        var runc = await new ProcessSpec(InstalledPrograms.Find("runc")!, "--version").RunAsync(TestContext.Current.CancellationToken);
        var keepsFlags = runc.Output.StartsWith("runc version 1.1.", StringComparison.Ordinal);
        Assert.Matches(keepsFlags ? @"\b4321\n.* ro,\S*noexec" : @"\b4321\n.* rw,", seen);
    }

    /// <summary>What upstream's conformance tests ask of volumes, in one pod.</summary>
    [Fact]
    public async Task Volumes_have_their_content_modes_and_owners_and_follow_changes()
    {
        await ApplyAsync(
            """
            ---
            {apiVersion: v1, kind: ConfigMap, metadata: {name: map}, data: {a: one}, binaryData: {bin: 3q2+7w==}}
            ---
            {apiVersion: v1, kind: Secret, metadata: {name: secret}, stringData: {s: hush}}
            ---
            apiVersion: v1
            kind: Pod
            metadata: {name: app, labels: {color: blue}}
            spec:
              terminationGracePeriodSeconds: 0
              securityContext: {runAsUser: 1000, fsGroup: 2000}
              initContainers:
              - {name: init, image: IMAGE, command: [sh, -c, 'echo shared > /part/file'], env: [{name: PART, value: x/y}],
                 volumeMounts: [{name: disk, mountPath: /part, subPathExpr: $(PART)}]}
              containers:
              - name: app
                image: IMAGE
                command: [sleep, '1000']
                resources: {limits: {memory: 64Mi}, requests: {cpu: 25m}}
                volumeMounts:
                - {name: map, mountPath: /map}
                - {name: map, mountPath: /etc/resolv.conf, subPath: a}
                - {name: secret, mountPath: /secret}
                - {name: fields, mountPath: /fields}
                - {name: all, mountPath: /all}
                - {name: disk, mountPath: /disk}
                - {name: memory, mountPath: /memory}
                - {name: image, mountPath: /image}
                - {name: claim, mountPath: /claim}
              volumes:
              - {name: map, configMap: {name: map}}
              - {name: secret, secret: {secretName: secret, optional: true, items: [{key: s, path: in/folder, mode: 0400}]}}
              - name: fields
                downwardAPI:
                  defaultMode: 0400
                  items:
                  - {path: labels, fieldRef: {fieldPath: metadata.labels}}
                  - {path: memory, resourceFieldRef: {containerName: app, resource: limits.memory, divisor: 1Mi}}
                  - {path: cpu, resourceFieldRef: {containerName: app, resource: requests.cpu, divisor: 1m}}
                  - {path: no-limit, resourceFieldRef: {containerName: app, resource: limits.cpu}}
              - name: all
                projected:
                  sources:
                  - configMap: {name: later, optional: true}
                  - secret: {name: secret, optional: true}
                  - downwardAPI: {items: [{path: name, fieldRef: {fieldPath: metadata.name}}]}
                  - serviceAccountToken: {path: token}
              - {name: disk, emptyDir: {}}
              - {name: memory, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
              - {name: image, image: {reference: IMAGE}}
              - {name: claim, ephemeral: {volumeClaimTemplate: {spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}}}
            """.Replace("IMAGE", ContainerCluster.Image, StringComparison.Ordinal)
        );
        await ReadyAsync("app");
        (string Command, string Output)[] checks =
        [
            ("cat /map/a /etc/resolv.conf /secret/in/folder /all/s /all/name", "oneonehushhushapp"),
            ("xxd -p /map/bin", "deadbeef"),
            ("stat -Lc %a:%g /map/a /secret/in/folder /fields/cpu /all/token", "644:2000 440:2000 440:2000 640:2000"),
            ("cd /fields; grep -h . memory cpu; grep color labels; grep -c ^[1-9] no-limit", "64 25 color=\"blue\" 1"),
            ("cat /disk/x/y/file; stat -c %a:%g /disk /memory /claim", "shared 2777:2000 3777:2000 2777:2000"),
            ("stat -fc %T /memory /secret", "tmpfs tmpfs"),
            ("cat /dev/zero >/memory/full 2>&-; stat -c %s /memory/full", "1048576"),
            ("cmp /image/bin/busybox /bin/busybox && touch /claim/x /image/tmp/x /map/x 2>&1 | grep -c Read-only", "2"),
        ];
        var output = await InAsync("app", string.Join('\n', checks.Select(c => $"echo $({c.Command})")));
        Assert.Equal(checks.Select(c => c.Output), output.Split('\n'));

        await KubectlAsync("patch", "configmap", "map", "-p", """{"data":{"a":"two"}}""");
        await KubectlAsync("create", "configmap", "later", "--from-literal=new=here");
        await KubectlAsync("delete", "secret", "secret");
        await KubectlAsync("label", "pod", "app", "--overwrite", "color=red");
        const string Changed =
            "until [ -e /all/new ]; do usleep 100000; done; cat /map/a /etc/resolv.conf; ls /secret; grep color /fields/labels";
        Assert.Equal("twoonecolor=\"red\"", await InAsync("app", Changed));

        var kubelet = Path.Combine(Cluster.HostFolder(await FieldAsync("pod/app", "{.spec.nodeName}")), "var/lib/kubelet");
        string[] folders =
        [
            kubelet + await FieldAsync("pod/app", "/pods/{.metadata.uid}"),
            kubelet + await FieldAsync("pvc/app-claim", "/local-path/{.spec.volumeName}"),
        ];
        Assert.All(folders, f => Assert.True(Directory.Exists(f), f));
        await KubectlAsync("delete", "pod", "app");
        await TestCluster.EventuallyAsync(() => Task.FromResult(!folders.Any(Directory.Exists)), Timeout, "its data is deleted");
    }

    /// <summary>The rest of those demands: a pod without an fsGroup, which would hide the modes.</summary>
    [Fact]
    public async Task Modes_mappings_and_subpaths_hold_for_every_kind_of_source()
    {
        await Cluster.KubectlAsync("-n", "default", "create", "secret", "generic", "secret", "--from-literal=a=of another namespace");
        var many = Enumerable.Range(0, 50).ToList();
        await ApplyAsync(
            $$"""
            ---
            {apiVersion: v1, kind: ConfigMap, metadata: {name: map}, data: {a: one} }
            ---
            {apiVersion: v1, kind: Secret, metadata: {name: secret}, stringData: {a: hush} }
            ---
            apiVersion: v1
            kind: Pod
            metadata: {name: app, annotations: {color: blue} }
            spec:
              terminationGracePeriodSeconds: 0
              containers:
              - name: app
                image: {{ContainerCluster.Image}}
                command: [sleep, '1000']
                resources: {limits: {cpu: 1250m}, requests: {cpu: 1m, memory: 32Mi} }
                volumeMounts: [{{string.Concat(many.Select(i => $"{{name: v{i}, mountPath: /many/{i}}}, "))}}
                  {name: map, mountPath: /map}, {name: disk, mountPath: /disk}, {name: memory, mountPath: /memory},
                  {name: secret, mountPath: /secret}, {name: secret, mountPath: /sub/1, subPath: a},
                  {name: fields, mountPath: /fields}, {name: fields, mountPath: /sub/2, subPath: name},
                  {name: all, mountPath: /all}, {name: all, mountPath: /sub/3, subPath: to/b}]
              volumes: [{{string.Concat(many.Select(i => $"{{name: v{i}, configMap: {{name: map}}}}, "))}}
                {name: disk, emptyDir: {} }, {name: memory, emptyDir: {medium: Memory} },
                {name: map, configMap: {name: map, defaultMode: 0400, items: &items [{key: a, path: a}, {key: a, path: to/b, mode: 0500}]} },
                {name: secret, secret: {secretName: secret, defaultMode: 0400, items: *items} },
                {name: fields, downwardAPI: &fields {items: [
                  {path: name, mode: 0500, fieldRef: {fieldPath: metadata.name} },
                  {path: annotations, fieldRef: {fieldPath: metadata.annotations} },
                  {path: cpu, resourceFieldRef: {containerName: app, resource: limits.cpu} },
                  {path: memory, resourceFieldRef: {containerName: app, resource: requests.memory} },
                  {path: no-limit, resourceFieldRef: {containerName: app, resource: limits.memory} }]} },
                {name: all, projected: {defaultMode: 0400, sources: [{downwardAPI: *fields}, {configMap: {name: map, items: *items} },
                  {secret: {name: secret, items: [{key: a, path: to/s, mode: 0500}]} }]} }]
            """
        );
        await ReadyAsync("app");
        (string Command, string Output)[] checks =
        [
            ("stat -Lc %a /map/a /secret/a /all/a /all/cpu /fields/cpu /disk /memory", "400 400 400 400 644 777 1777"),
            ("stat -Lc %a /map/to/b /secret/to/b /all/to/b /all/to/s /all/name /fields/name", "500 500 500 500 500 500"),
            ("grep -h . /sub/*; grep -l one /many/*/a | wc -l", "hush app one 50"),
            ("for d in /fields /all; do grep -h . $d/cpu $d/memory; grep -c ^[1-9] $d/no-limit; done", "2 33554432 1 2 33554432 1"),
            (
                "for m in 644 666 777; do for f in /disk/f /memory/f; do touch $f; chmod $m $f; stat -c %a $f; done; done",
                "644 644 666 666 777 777"
            ),
        ];
        var output = await InAsync("app", string.Join('\n', checks.Select(c => $"echo $({c.Command})")));
        Assert.Equal(checks.Select(c => c.Output), output.Split('\n'));

        await KubectlAsync("patch", "configmap", "map", "-p", """{"data":{"a":"changed"}}""");
        await KubectlAsync("patch", "secret", "secret", "-p", """{"stringData":{"a":"changed"}}""");
        await KubectlAsync("annotate", "pod", "app", "--overwrite", "color=changed");
        const string Changed = "grep -l changed /secret/a /fields/annotations /all/a /all/to/s /all/annotations | wc -l";
        await TestCluster.EventuallyAsync(async () => await InAsync("app", Changed) == "5", Timeout, "all five files follow");
        await Cluster.KubectlAsync("-n", "default", "delete", "secret", "secret");
    }

    [Fact]
    public async Task A_StatefulSet_keeps_its_data_when_its_pod_is_deleted()
    {
        await RunDatabaseAsync();
        await KubectlAsync("delete", "pod", "db-0");
        await StartedAsync(times: 2);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_StatefulSet_keeps_its_data_when_its_node_is_killed_and_when_the_cluster_is_stopped()
    {
        await RunDatabaseAsync();
        (await Cluster.BallastAsync("node", "kill", Worker)).MustSucceed();
        (await Cluster.BallastAsync("node", "start", Worker)).MustSucceed();
        await StartedAsync(times: 2);
        (await Cluster.BallastAsync("down", "--keep-data")).MustSucceed();
        await Cluster.UpAgainAsync();
        await StartedAsync(times: 3);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_pod_that_overfills_its_emptyDir_is_evicted()
    {
        await ApplyAsync(
            $$"""
            apiVersion: v1
            kind: Pod
            metadata: {name: app}
            spec:
              terminationGracePeriodSeconds: 0
              volumes: [{name: v, emptyDir: {sizeLimit: 1Mi} }]
              containers:
              - name: app
                image: {{ContainerCluster.Image}}
                command: [sh, -c, 'head -c 2000000 /dev/urandom >/v/file; sleep 1000']
                volumeMounts: [{name: v, mountPath: /v}]
            """
        );
        await SeenAsync(
            "pod/app",
            "{.status.reason}: {.status.message}",
            "Evicted: Usage of EmptyDir volume \"v\" exceeds the limit \"1Mi\". "
        );
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_CSI_driver_with_the_usual_manifest_provisions_attaches_mounts_and_expands()
    {
        await AllowPrivilegedAsync();
        var variables = new Dictionary<string, string> { ["KUBECONFIG"] = Cluster.Kubeconfig, ["HOME"] = Cluster.DataDirectory };
        (await Shell.RunAsync("bash", [AddOnTests.StorageScript, Namespace, Worker], variables, limit: 3 * Timeout)).MustSucceed();
    }

    private async Task RunDatabaseAsync()
    {
        await ApplyAsync(
            $$"""
            apiVersion: apps/v1
            kind: StatefulSet
            metadata: {name: db}
            spec:
              selector: {matchLabels: {app: db} }
              template:
                metadata: {labels: {app: db} }
                spec:
                  terminationGracePeriodSeconds: 0
                  nodeSelector: {kubernetes.io/hostname: {{Worker}} }
                  containers:
                  - name: db
                    image: {{ContainerCluster.Image}}
                    command: [sh, -c, 'echo >> /data/starts; sleep 1000']
                    volumeMounts: [{name: data, mountPath: /data, subPath: db}]
              volumeClaimTemplates:
              - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi} } } }
            """
        );
        await StartedAsync(times: 1);
    }

    private Task StartedAsync(int times) =>
        TestCluster.EventuallyAsync(
            async () => await InAsync("db-0", "wc -l </data/starts") == $"{times}",
            Timeout,
            $"start {times} is on record"
        );

    private async Task<string> InAsync(string pod, string script) => (await KubectlAsync("exec", pod, "--", "sh", "-c", script)).TrimEnd();
}
