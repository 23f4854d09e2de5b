using Ballast.Integration.Tests.Clusters;
using Ballast.Integration.Tests.Documents;
using Ballast.Integration.Tests.Hosts.Platforms;

namespace Ballast.Integration.Tests.Hosts.Apply;

/// <summary>The numbered steps of the pages that people meet first or in trouble, followed on five machines.</summary>
[Trait("Category", "Long")]
public sealed class RunbookTests : IAsyncLifetime
{
    private const string Status = "ballast status -f cluster.yaml";
    private const string Apply = "ballast apply -f cluster.yaml";
    private const string Bucket = $"https://{RoutedNetwork.Router}:9000/backups/prod";
    private const string FetchKubeconfig = "ballast kubeconfig -f cluster.yaml";
    private const string ListBackups = "ballast etcd snapshot list -f cluster.yaml";

    private SshDatacenter _laptop = null!;
    private Reader _reader = null!;
    private DebianMachine[] _machines = [];
    private string _settings = $"virtualAddress: {Laptop.VirtualAddress}";

    public async ValueTask InitializeAsync() =>
        _reader = new(_laptop = await SshDatacenter.CreateAsync(), $"KUBECONFIG={Laptop.Kubeconfig} SSL_CERT_FILE=$PWD/s3.crt");

    public ValueTask DisposeAsync() => _laptop.DisposeAsync();

    [Fact]
    public async Task An_operator_who_follows_the_pages_sees_what_they_say()
    {
        _machines = await _laptop.MachinesAsync("cp1 cp2 cp3 w1 w2");
        await StartS3Async();

        await CreateTheClusterAsync();
        await BackUpToABucketAsync();
        await UndoAMistakeAsync();
        await LoseAWorkerAsync();
        await LoseAControlPlaneAsync();
        await BringTheQuorumBackAsync();
        await RestoreAsync();
        await RebuildEtcdAsync();
        await RenewCertificatesAsync();
        await RotateCasAsync();

        Assert.True(_reader.Surprises.Count == 0, string.Join('\n', _reader.Surprises));
        _laptop.Site.HasPassed = true;
    }

    private async Task CreateTheClusterAsync()
    {
        _reader.Open("production/apply.md");
        _reader.Examples["ssh ops@"] = "ssh -F ssh_config ops@";
        _reader.Examples["10.0.0.11"] = _machines[0].Address;
        await _laptop.DescribeAsync(_machines, _settings);

        await _reader.TypeAsync($"{Apply} --dry-run");
        _reader.Sees("cp1 Create the cluster");
        _reader.Sees("cp3 Join as a control plane");
        _reader.Sees("w2 Join as a worker");
        await _reader.TypeAsync(Apply);
        _reader.Sees("The cluster \"prod\" matches cluster.yaml.");
        _reader.Sees("a virtual address that the control planes hold; the API answers there");
        _reader.Sees("backups at \"0 * * * *\" (UTC) into /var/backups/etcd on every control plane");
        _reader.Sees("Failure budget: 1. Any one control-plane host may fail.");
        await _reader.TypeAsync("(umask 077; ssh ops@10.0.0.11 sudo cat /etc/kubernetes/backup/key > backup.key)");
        await _reader.TypeAsync("kubectl get nodes");
        _reader.Finds(@"(\n\w+ +Ready .*){5}");
    }

    private async Task BackUpToABucketAsync()
    {
        _reader.Open("production/backups.md");
        _settings += $"\nbackups: {{keep: 28, target: '{Bucket}', s3CredentialsFile: s3-credentials, keyFile: backup.key}}";
        await _laptop.DescribeAsync(_machines, _settings);

        await _reader.TypeAsync(Apply);
        await _reader.TypeAsync(ListBackups);
        _reader.Sees("PROOF");
        _reader.Finds(@"\bproven\b");
        await _laptop.MustAsync("ls s3/backups/prod/snapshot-*.proof.json*");
    }

    private async Task UndoAMistakeAsync()
    {
        const string Uid = "get deployment web -n prod -o 'jsonpath={.metadata.uid}'";
        await _laptop.KubectlAsync("create namespace prod");
        await _laptop.KubectlAsync("create deployment web -n prod --image web --replicas 0");
        var uid = await _laptop.KubectlAsync(Uid);
        await NoteTheTimeAsync();
        await _laptop.KubectlAsync("delete namespace prod");
        _reader.Open("on-call/undo.md");

        await _reader.RepeatAsync("ballast history -n prod --since 30m -f cluster.yaml", until: "deleted +namespace/prod");
        await _reader.TypeAsync("ballast history deployment/web -n prod --diff -f cluster.yaml");
        await _reader.TypeAsync("ballast undo namespace/prod --to 10:42 -f cluster.yaml", "--yes");
        _reader.Sees("create prod deployment/web");
        _reader.Sees("4 of 4 objects are back at");

        Assert.Equal(uid, await _laptop.KubectlAsync(Uid));
    }

    /// <summary>A pod need not run to wait for its node, so this one has no image.</summary>
    private async Task LoseAWorkerAsync()
    {
        const string Node = "get pod db-0 --ignore-not-found -o 'jsonpath={.spec.nodeName}'";
        const string Database = """
            apiVersion: apps/v1
            kind: StatefulSet
            metadata: {name: db}
            spec:
              selector: {matchLabels: {app: db}}
              template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, image: db, imagePullPolicy: Never}]}}
            """;
        await _laptop.KubectlAsync("create -f -", Database);
        var lost = await UntilAsync(Node, node => node.Length > 0);
        _reader.Examples["worker-1"] = lost;
        await CutPowerAsync(lost);
        _reader.Open("runbooks/host-lost.md");

        await UntilAsync($"describe node {lost}", node => node.Contains("NodeDead", StringComparison.Ordinal));
        await _reader.TypeAsync("kubectl get pods -A -o wide --field-selector spec.nodeName=worker-1");
        _reader.Finds("db-0");
        await _reader.TypeAsync("ballast remediation list -f cluster.yaml");
        _reader.Finds($"NodeEviction .*{lost}");
        await _reader.TypeAsync("kubectl taint node worker-1 node.kubernetes.io/out-of-service=nodeshutdown:NoExecute");
        await UntilAsync(Node, node => node.Length > 0 && node != lost);

        await _reader.TypeAsync("kubectl delete node worker-1");
        _machines = [.. _machines.Where(machine => machine.Name != lost)];
        await _laptop.DescribeAsync(_machines, _settings);
        await _reader.TypeAsync($"{Apply} --prune=hosts --dry-run");
        await _reader.TypeAsync($"{Apply} --prune=hosts");
    }

    private async Task LoseAControlPlaneAsync()
    {
        await CutPowerAsync("cp1");
        _reader.Open("runbooks/host-lost.md");

        await _reader.TypeAsync(Status, code: 3);
        _reader.Sees("✗ 10.0.0.11 does not answer over SSH (");
        _reader.Sees("✗ etcd: 2 of 3 members answer; 0 more may fail");
        await Machine("cp1").SwitchOnAsync();
        await UntilNothingIsWrongAsync();
    }

    private async Task BringTheQuorumBackAsync()
    {
        await CutPowerAsync("cp2", "cp3");
        _reader.Open("runbooks/quorum-lost.md");

        // cp1 misses its leader only after an election timeout.
        await Task.Delay(TimeSpan.FromSeconds(5), TestContext.Current.CancellationToken);
        await _reader.TypeAsync(Status, code: 3);
        _reader.Sees("✗ etcd has no quorum: 2 of 3 members are silent, and the rest see no leader");
        await _reader.TypeAsync("ballast etcd health -f cluster.yaml", code: 3);
        _reader.Sees("writes are refused");
        _reader.Sees("it sees no leader");
        await _reader.TypeAsync("ballast logs -f cluster.yaml etcd --tail 20", code: 1);
        await Task.WhenAll(Machine("cp2").SwitchOnAsync(), Machine("cp3").SwitchOnAsync());
        await UntilNothingIsWrongAsync();
    }

    private async Task RestoreAsync()
    {
        const string Backup = "snapshot-20261125T060000Z";
        await _laptop.KubectlAsync("create configmap before");
        await NoteTheTimeAsync();
        await _laptop.KubectlAsync("create configmap after");
        _reader.Open("runbooks/restore-a-snapshot.md");

        await _reader.TypeAsync(ListBackups);
        await _reader.RepeatAsync("ballast etcd snapshot export etcd.db --to 10:42 -f cluster.yaml");
        await _reader.TypeAsync("ballast etcd snapshot save before-restore.db -f cluster.yaml");
        await _reader.TypeAsync("ballast remediation pause --for 1h -f cluster.yaml");
        _reader.Examples[Backup] = "etcd.db";
        await _reader.TypeAsync($"ballast etcd snapshot restore {Backup} -f cluster.yaml", "--yes");
        _reader.Sees($"The cluster is back at {Backup}");
        await UntilNothingIsWrongAsync();

        Assert.Equal("configmap/before", await _laptop.KubectlAsync("get configmap before after --ignore-not-found -o name"));
    }

    private async Task RebuildEtcdAsync()
    {
        const string Recover = "ballast etcd recover --from cp1 -f cluster.yaml";
        await _laptop.KubectlAsync("create configmap kept");
        await CutPowerAsync("cp2", "cp3");
        _reader.Open("runbooks/quorum-lost.md");

        await _reader.TypeAsync(Recover, code: 2);
        _reader.Finds("From .*revision");
        await _reader.TypeAsync(Recover, "--yes");
        _reader.Sees("etcd has its quorum again");
        foreach (var host in new[] { "cp2", "cp3" })
        {
            await Machine(host).SwitchOnAsync();
            _reader.Examples["replace cp3"] = $"replace {host}";
            await _reader.TypeAsync("ballast etcd replace cp3 -f cluster.yaml");
        }
        await UntilNothingIsWrongAsync();
        await _laptop.KubectlAsync("get configmap kept");
    }

    private async Task RenewCertificatesAsync()
    {
        const string Fingerprint = "sha256sum /etc/kubernetes/pki/apiserver.crt";
        var before = await Machine("cp2").MustAsync(Fingerprint);
        _reader.Open("runbooks/certificates-expire.md");

        await _reader.TypeAsync("ballast certs check-expiration -f cluster.yaml");
        await _reader.TypeAsync("ballast certs renew all -f cluster.yaml");
        await _reader.TypeAsync(FetchKubeconfig);

        Assert.NotEqual(before, await Machine("cp2").MustAsync(Fingerprint));
    }

    private async Task RotateCasAsync()
    {
        const string Rotate = "ballast certs rotate-ca -f cluster.yaml";
        _reader.Open("runbooks/rotate-ca.md");

        await _reader.TypeAsync($"{Rotate} --until restart-accepting", "--yes");
        await _reader.TypeAsync(FetchKubeconfig);
        await _reader.TypeAsync($"{Rotate} --until restart-reissued");
        await _laptop.KubectlAsync("get configmap kept");
        await _reader.TypeAsync(FetchKubeconfig);
        await _laptop.MustAsync($"cp {Laptop.Kubeconfig} copy.conf");
        await _reader.TypeAsync(Rotate);
        _reader.Sees("The CAs are replaced");

        await _laptop.MustAsync("kubectl --kubeconfig copy.conf get configmap kept");
    }

    /// <summary>On the router, with a certificate that all machines trust.</summary>
    private async Task StartS3Async()
    {
        await _laptop.MustAsync(
            $"""
            openssl req -x509 -newkey rsa:2048 -nodes -keyout s3.key -out s3.crt -subj /CN=s3 \
              -addext subjectAltName=IP:{RoutedNetwork.Router}
            printf '[default]\naws_access_key_id = S3RVER\naws_secret_access_key = S3RVER\n' >s3-credentials
            """
        );
        foreach (var machine in _machines)
        {
            await _laptop.MustAsync($"cp s3.crt {machine.PathOf("/usr/local/share/ca-certificates")}");
            await machine.MustAsync("update-ca-certificates");
        }
        const string Serve = """
            cd "$1"
            exec node --openssl-legacy-provider "$2" -d s3 -a "$3" -p 9000 --key s3.key --cert s3.crt \
              --no-vhost-buckets --configure-bucket backups
            """;
        var server = (await Shell.RunAsync(Path.Combine(ConsoleCommand.Root(), "eng/s3-server"), [])).MustSucceed().Output.Trim();
        _laptop.Site.Network.Start("sh", "-ec", Serve, "sh", _laptop.Folder, server, RoutedNetwork.Router);
        await _laptop.MustAsync($"curl --noproxy '*' --cacert s3.crt --retry 30 --retry-connrefused --retry-delay 1 {Bucket}");
    }

    private DebianMachine Machine(string name) => _machines.Single(machine => machine.Name == name);

    /// <summary>A network namespace outlives its machine, and would refuse connections as a live one does.</summary>
    private async Task CutPowerAsync(params string[] names)
    {
        foreach (var machine in names.Select(Machine))
        {
            await machine.SetLinkAsync(isUp: false);
            await machine.SwitchOffAsync();
        }
    }

    /// <summary>With some seconds on either side, because the page's times have no fractions.</summary>
    private async Task NoteTheTimeAsync() => _reader.Examples["10:42"] = await _laptop.MustAsync("sleep 2; date -u +%FT%TZ; sleep 2");

    private async Task UntilNothingIsWrongAsync()
    {
        await _reader.RepeatAsync(Status);
        _reader.Sees("nothing is wrong");
    }

    private Task<string> UntilAsync(string arguments, Func<string, bool> isDone) =>
        TestCluster.EventuallyAsync(
            async () => await _laptop.KubectlAsync(arguments) is var output && isDone(output) ? output : null,
            Laptop.Timeout,
            $"kubectl {arguments}"
        );
}
