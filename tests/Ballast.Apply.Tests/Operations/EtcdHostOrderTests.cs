using System.Security.Cryptography;
using Ballast.Admin;
using Ballast.Apply.Operations;

namespace Ballast.Apply.Tests.Operations;

/// <summary>No API server runs while the hosts of etcd have different data.</summary>
public sealed class EtcdHostOrderTests : IAsyncLifetime
{
    private const string Script = """
        refuse() { echo "{\"level\":\"error\",\"text\":\"$1\",\"code\":\"$1\"}" >&2; exit 2; }
        fails() { if [ -e fail.$1 ]; then rm fail.$1; refuse $1; fi; }
        has() { [ -e $1 ] && echo true || echo false; }
        at=$(grep -q swap log && echo 1000 || echo 100)
        member() { echo "{\"name\": \"etcd$1\", \"peerUrl\": \"https://192.0.2.$1:2380\", \"healthy\": true, \"revision\": $at}"; }
        [ "$1" != apply-agent ] || words=$(cat)
        case "$me $words" in
        etcd*DescribeStore*) echo "{\"Revision\": ${me#etcd}00, \"IsEtcdHost\": $(has own)}" ;;
        *DescribeStore*) echo "{\"ApiServer\": {\"Servers\": [\"https://192.0.2.1:2379\"], \"Ca\": \"\", \"IsHeld\": $(has held)}}" ;;
        *HoldControlPlane*) touch held; echo hold >>log; echo true ;;
        *StartControlPlane*) echo start $(echo "$words" | grep -o '192\.0\.2\.[0-9]*') >>log; echo true ;;
        *ReleaseControlPlane*) rm -f held; echo release >>log; echo true ;;
        *CheckChangeLock* | *AwaitControlPlane*) echo true ;;
        *FetchSnapshot*) install -D backup.db $(echo "$words" | grep -o '/var[^"]*'); echo true ;;
        *"snapshot list"*) echo '[{"name": "snapshot-20261125T060000Z", "file": "a.db"}]' ;;
        *"member list"*) echo "[$(member 1)$([ -e alone ] || echo , $(member 2))]" ;;
        *'"Revision":200} --yes')
          fails swap; touch alone; echo swap $me >>log
          echo "{\"from\": \"$4\", \"id\": \"1\"}" >/var/lib/ballast/.restore/restored.json ;;
        *recover*) [ -e alone ] || { echo plan; refuse NotConfirmed; } ;;
        *restore*) fails check; cmp "$4" backup.db; echo plan; refuse NotConfirmed ;;
        *"replace --join=https://192.0.2.1:2379") fails replace; rm alone; echo replace $me >>log ;;
        *) exit 1 ;;
        esac
        """;

    private static readonly string[] Whole = ["hold", "swap etcd1", "replace etcd2", "start 192.0.2.1 192.0.2.2", "release"];

    private readonly ScriptedMachines _hosts = new("etcd1 etcd2 cp1");

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private MachineRestore Restore => new(_hosts.Machines, new NoSteps(), TimeProvider.System) { Confirm = null };

    private string Snapshot => _hosts.PathOf("backup.db");

    public async ValueTask InitializeAsync()
    {
        await _hosts.StartAsync(Script, Cancel);
        var pages = new byte[4096];
        BitConverter.TryWriteBytes(pages.AsSpan(16), 0xED0CDAED);
        await File.WriteAllBytesAsync(Snapshot, [.. pages, .. SHA256.HashData(pages)], Cancel);
        await TouchAsync("own");
        await TouchAsync("log");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_API_servers_stay_stopped_until_a_later_run_has_replaced_the_last_member(bool recovers)
    {
        await TouchAsync("fail.replace");

        await Assert.ThrowsAsync<ClusterException>(RunAsync);
        Assert.Equal(Whole[..2], _hosts.Log);
        Assert.True(await RunAsync());

        Assert.Equal(Whole, _hosts.Log);

        Task<bool> RunAsync() => recovers ? Restore.RecoverAsync("etcd1", Cancel) : Restore.RestoreAsync(Snapshot, Cancel);
    }

    [Theory]
    [InlineData("check", "")]
    [InlineData("swap", "hold release")]
    public async Task A_failure_before_the_data_changes_leaves_the_API_servers_running(string step, string log)
    {
        await TouchAsync($"fail.{step}");

        var failure = await Assert.ThrowsAsync<ClusterException>(() => Restore.RestoreAsync(Snapshot, Cancel));

        Assert.Equal((step, log), (failure.Code, string.Join(' ', _hosts.Log)));
    }

    [Fact]
    public async Task An_interrupted_recovery_is_not_finished_with_an_older_quorum()
    {
        await TouchAsync("held");
        await TouchAsync("alone");

        await Assert.ThrowsAsync<ClusterException>(() => Restore.RecoverAsync("etcd1", Cancel));

        Assert.Empty(_hosts.Log);
    }

    [Fact]
    public async Task The_API_servers_do_not_get_a_host_that_was_left_out()
    {
        var left = _hosts.Machines.Hosts[1];
        await TouchAsync("fail.replace");
        await Assert.ThrowsAsync<ClusterException>(() => Restore.RestoreAsync(Snapshot, Cancel));
        await left.DeleteFileAsync(left.Paths.KubeletConfig, Cancel);

        await Restore.RestoreAsync(Snapshot, Cancel);

        Assert.Equal(["hold", "swap etcd1", "start 192.0.2.1", "release"], _hosts.Log);
    }

    [Fact]
    public async Task An_etcd_that_Ballast_did_not_set_up_is_left_to_its_owner()
    {
        File.Delete(_hosts.PathOf("own"));

        var refused = await Assert.ThrowsAsync<ClusterException>(() => Restore.RestoreAsync(Snapshot, Cancel));

        Assert.Contains("etcdutl snapshot restore", refused.Hint, StringComparison.Ordinal);
        Assert.Empty(_hosts.Log);
    }

    [Fact]
    public async Task A_control_plane_fetches_a_backup_from_its_bucket_and_keeps_no_copy()
    {
        var plane = _hosts.Machines.ControlPlanes[0];
        using var manifest = new MemoryStream(
            """
            apiVersion: v1
            kind: Pod
            metadata: {name: backup-controller}
            spec: {containers: [{name: c, image: c, command: [ballast, "--keep=1", "--target=https://127.0.0.1/bucket"]}]}
            """u8.ToArray()
        );
        await plane.WriteFileAsync(plane.Paths.Manifest("backup-controller"), manifest, UnixFileMode.UserRead, Cancel);

        await Restore.RestoreAsync("snapshot-20261125T060000Z", Cancel);

        Assert.Equal(Whole, _hosts.Log);
        Assert.Empty((await plane.RunAsync(new("find", plane.Paths.RestoreFolder, "-type", "f"), Cancel)).Output);
    }

    public ValueTask DisposeAsync() => _hosts.DisposeAsync();

    private Task TouchAsync(string file) => File.WriteAllTextAsync(_hosts.PathOf(file), "", Cancel);
}
