using Ballast.Integration.Tests.Applications;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Hosts.Platforms;

/// <summary>A <see cref="VirtualMachine"/> with swap, sshd and this build, in the first zone of an <see cref="SshDatacenter"/>.</summary>
internal sealed class SshVirtualMachine(bool hasSlowClock = false) : IDisposable
{
    public const string Name = "vm";
    public const string Address = "10.0.1.99";

    private const string Install = $"""
        cp -a files/. merged
        # Busybox's has no --dry-run.
        cp "$(command -v modprobe)" merged/usr/sbin
        chroot merged ballast install-packages
        echo {Name} >merged/etc/hostname
        echo 'nameserver {RoutedNetwork.Router}' >merged/etc/resolv.conf
        # W^X and early optimization cost an emulator dearly.
        slow='DOTNET_EnableWriteXorExecute=0 DOTNET_TieredPGO=0 DOTNET_TC_CallCounting=0'
        printf '[Manager]\nDefaultEnvironment=%s\n' "$slow" >merged/etc/systemd/system.conf
        printf '%s\n' $slow >merged/etc/environment
        """;

    /// <summary>What udev and the units of an ordinary boot would do.</summary>
    private const string Boot = $"""
        modprobe -a virtio_pci virtio_net
        ip address add {Address}/24 dev eth0
        ip link set eth0 up
        ip route add default via 10.0.1.1
        rm -f /swap; fallocate --length 128M /swap; chmod 600 /swap; mkswap /swap; swapon /swap
        systemctl start dbus.socket systemd-user-sessions ssh
        systemctl start --no-block multi-user.target
        exec journalctl --follow --output cat --unit kubelet
        """;

    private readonly VirtualMachine _machine = new() { HasSlowClock = hasSlowClock };
    private SshDatacenter _datacenter = null!;

    /// <summary>The end of the kernel's and the kubelet's output.</summary>
    public string Console => File.Exists(_machine.ConsoleFile) ? string.Join('\n', File.ReadLines(_machine.ConsoleFile).TakeLast(60)) : "";

    /// <summary>It has an image of busybox in <c>/srv/busybox.tar</c>.</summary>
    public async Task InstallAsync(SshDatacenter datacenter)
    {
        _datacenter = datacenter;
        await datacenter.AdmitAsync(Address, PathWhileOff);
        await ContainerCluster.WriteBusyboxAsync(PathWhileOff("/srv/busybox.tar"), ContainerCluster.Image);
        await _machine.InstallAsync(datacenter.Site.Root, Install, [], Boot);
    }

    public async Task SwitchOnAsync()
    {
        await _machine.StartAsync(_datacenter.Site.Network, zone: 1);
        await TestCluster.EventuallyAsync(() => RunAsync("true")!, TimeSpan.FromMinutes(3), "the virtual machine has booted");
    }

    /// <inheritdoc cref="VirtualMachine.SwitchOffAsync"/>
    public Task SwitchOffAsync() => _machine.SwitchOffAsync();

    /// <summary>The output of a script that must succeed, as root.</summary>
    public async Task<string> RunAsync(string script)
    {
        var result = await _datacenter.RunAsync(
            $"ssh -F \"$BALLAST_SSH_CONFIG\" {Address} sudo sh -e",
            $"export $(cat /etc/environment)\n{script}",
            TimeSpan.FromMinutes(12)
        );
        return result.Code == 0 ? result.Output.Trim() : throw new InvalidOperationException($"{result}\n{Console}");
    }

    public void Dispose() => _machine.Dispose();

    private string PathWhileOff(string file)
    {
        var path = $"{_machine.Folder}/files{file}";
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        return path;
    }
}
