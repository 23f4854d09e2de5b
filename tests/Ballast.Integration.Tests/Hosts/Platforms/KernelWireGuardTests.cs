namespace Ballast.Integration.Tests.Hosts.Platforms;

/// <summary>kube-proxy's tests of WireGuard once more, with the module of Debian's kernel and without wireguard-go.</summary>
[Trait("Category", "Long")]
public sealed class KernelWireGuardTests
{
    private const string Install = """
        apt-get download wireguard-tools
        dpkg-deb --extract wireguard-tools*.deb tools
        cp tools/usr/bin/wg merged/usr/bin
        chroot merged apt-get install -y --no-install-recommends nftables conntrack iproute2
        """;

    private const string Check = """
        export HOME=/root LONG=1 PATIENCE=10 DOTNET_EnableWriteXorExecute=0 DOTNET_TieredPGO=0
        modprobe br_netfilter
        /srv/dotnet/dotnet /srv/tests/Ballast.Proxy.Tests.dll -noColor -failSkips -parallel none -class '*.WireGuard.*'
        echo "fact: passed with" /sys/module/wireguar?
        """;

    [Fact]
    public async Task They_pass()
    {
        var tests = AppContext.BaseDirectory.Replace("Ballast.Integration.Tests", "Ballast.Proxy.Tests", StringComparison.Ordinal);
        Assert.True(Directory.Exists(tests), "kube-proxy's tests are not built: name WireGuardFailureTests too");
        using var machine = new VirtualMachine { HasSlowClock = true };
        await machine.InstallTestsAsync(tests, Install, Check);

        Assert.Contains("fact: passed with /sys/module/wireguard", await machine.BootAsync(), StringComparison.Ordinal);
    }
}
