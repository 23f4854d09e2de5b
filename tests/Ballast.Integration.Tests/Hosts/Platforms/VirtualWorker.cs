namespace Ballast.Integration.Tests.Hosts.Platforms;

/// <summary>A cluster of Debian 13 whose one worker is a <see cref="VirtualMachine"/> with swap. Only the worker is emulated.</summary>
public sealed class VirtualWorker : IAsyncLifetime
{
    public const string Name = SshVirtualMachine.Name;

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

    private readonly SshVirtualMachine _machine = new();
    private SshDatacenter? _datacenter;

    /// <summary>The end of the kernel's and the kubelet's output.</summary>
    public string Console => _machine.Console;

    public async ValueTask InitializeAsync()
    {
        _datacenter = await SshDatacenter.CreateAsync(hasBallast: true);
        await _machine.InstallAsync(_datacenter);
        var booting = _machine.SwitchOnAsync();

        var plane = (await _datacenter.AddAsync(("cp1", 1)))[0];
        await File.WriteAllTextAsync(plane.PathOf("/srv/init.yaml"), Configuration);
        await plane.MustAsync("ballast init --config /srv/init.yaml");
        File.Copy(plane.PathOf("/etc/kubernetes/admin.conf"), $"{_datacenter.Folder}/admin.conf");

        await booting;
        await RunAsync($"{await plane.MustAsync("ballast token create --print-join-command")} --wait 5m");
        await RunAsync("ballast image load /srv/busybox.tar");
    }

    public Task<string> KubectlAsync(string arguments, string? input = null) => _datacenter!.Site.KubectlAsync(arguments, input);

    /// <summary>The output of a script that must succeed, as root on the worker.</summary>
    public Task<string> RunAsync(string script) => _machine.RunAsync(script);

    public async ValueTask DisposeAsync()
    {
        if (_datacenter is not null)
            await _datacenter.DisposeAsync();
        _machine.Dispose();
    }
}
