using Ballast.Integration.Tests.Applications;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Hosts.Platforms;

/// <summary>A cluster of Debian 13 whose one worker is a <see cref="VirtualMachine"/> with swap. Only the worker is emulated.</summary>
public sealed class VirtualWorker : IAsyncLifetime
{
    public const string Name = "vm";
    private const string Address = "10.0.1.99";

    private const string Configuration = """
        apiVersion: kubeadm.k8s.io/v1beta4
        kind: ClusterConfiguration
        ---
        apiVersion: kubelet.config.k8s.io/v1beta1
        kind: KubeletConfiguration
        podPidsLimit: 200
        memorySwap: {swapBehavior: LimitedSwap}
        evictionHard: {memory.available: 700Mi}
        evictionPressureTransitionPeriod: 20s
        """;

    private const string Install = $"""
        cp -a files/. merged
        # Busybox's has no --dry-run.
        cp "$(command -v modprobe)" merged/usr/sbin
        chroot merged ballast install-packages
        echo {Name} >merged/etc/hostname
        echo 'nameserver {RoutedNetwork.Router}' >merged/etc/resolv.conf
        # W^X and early optimization cost an emulator dearly.
        slow='DOTNET_EnableWriteXorExecute=0 DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=4000'
        printf '[Manager]\nDefaultEnvironment=%s\n' "$slow" >merged/etc/systemd/system.conf
        printf '%s\n' $slow >merged/etc/environment
        """;

    /// <summary>What udev and the units of an ordinary boot would do.</summary>
    private const string Boot = $"""
        modprobe -a virtio_pci virtio_net
        ip address add {Address}/24 dev eth0
        ip link set eth0 up
        ip route add default via 10.0.1.1
        fallocate --length 128M /swap; chmod 600 /swap; mkswap /swap; swapon /swap
        systemctl start dbus.socket systemd-user-sessions ssh
        exec journalctl --follow --output cat --unit kubelet
        """;

    private readonly VirtualMachine _machine = new();
    private SshDatacenter? _datacenter;

    /// <summary>The end of the kernel's and the kubelet's output.</summary>
    public string Console => string.Join('\n', File.ReadLines(_machine.ConsoleFile).TakeLast(60));

    public async ValueTask InitializeAsync()
    {
        _datacenter = await SshDatacenter.CreateAsync(hasBallast: true);
        await _datacenter.AdmitAsync(Address, PathWhileOff);
        await ContainerCluster.WriteBusyboxAsync(PathWhileOff("/srv/busybox.tar"), ContainerCluster.Image);
        await _machine.InstallAsync(_datacenter.Site.Root, Install, [], Boot);
        await _machine.StartAsync(_datacenter.Site.Network, zone: 1);

        var plane = (await _datacenter.AddAsync(("cp1", 1)))[0];
        await File.WriteAllTextAsync(plane.PathOf("/srv/init.yaml"), Configuration);
        await plane.MustAsync("ballast init --config /srv/init.yaml");
        File.Copy(plane.PathOf("/etc/kubernetes/admin.conf"), $"{_datacenter.Folder}/admin.conf");

        await TestCluster.EventuallyAsync(() => RunAsync("true")!, TimeSpan.FromMinutes(3), "the virtual machine has booted");
        await RunAsync($"{await plane.MustAsync("ballast token create --print-join-command")} --wait 5m");
        await RunAsync("ballast image load /srv/busybox.tar");
    }

    public Task<string> KubectlAsync(string arguments, string? input = null) => _datacenter!.Site.KubectlAsync(arguments, input);

    /// <summary>The output of a script that must succeed, as root on the worker.</summary>
    public async Task<string> RunAsync(string script)
    {
        var result = await _datacenter!.RunAsync($"ssh -F \"$BALLAST_SSH_CONFIG\" {Address} sudo sh -e", script);
        return result.Code == 0 ? result.Output.Trim() : throw new InvalidOperationException($"{result}\n{Console}");
    }

    public async ValueTask DisposeAsync()
    {
        if (_datacenter is not null)
            await _datacenter.DisposeAsync();
        _machine.Dispose();
    }

    private string PathWhileOff(string file)
    {
        var path = $"{_machine.Folder}/files{file}";
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        return path;
    }
}
