using Ballast.Integration.Tests.Clusters;
using Ballast.Kubelet.Fencing;

namespace Ballast.Integration.Tests.Hosts.Platforms;

/// <summary>The kubelet's use of the kernel's watchdog. That resets the machine, so this assembly runs again in a virtual one.</summary>
[Trait("Category", "Long")]
public sealed class WatchdogTests
{
    private const string Check = $"""
        export HOME=/root DOTNET_EnableWriteXorExecute=0 DOTNET_TieredPGO=0
        /srv/dotnet/dotnet /srv/tests/Ballast.Integration.Tests.dll -noColor -explicit only -method '*.{nameof(In_the_machine)}'
        echo "fact: the test has passed"
        # As a kubelet that is killed leaves it.
        echo >/dev/watchdog0
        echo "fact: left running"
        sleep 8; echo "fact: alive after 8 s"
        """;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_kubelet_finds_sets_and_stops_a_watchdog_which_resets_the_machine_without_it()
    {
        using var machine = new VirtualMachine();

        await machine.InstallTestsAsync(AppContext.BaseDirectory, "", Check);

        var console = await machine.BootAsync();

        Assert.Contains("fact: the test has passed", console, StringComparison.Ordinal);
        Assert.Contains("fact: left running", console, StringComparison.Ordinal);
        Assert.DoesNotContain("fact: alive after 8 s", console, StringComparison.Ordinal);
    }

    /// <summary>Leaves softdog stopped, with a timeout of 4 s.</summary>
    [Fact(Explicit = true)]
    public async Task In_the_machine()
    {
        Assert.SkipUnless(VirtualMachine.IsThisMachine, "it would reset this machine");

        await ModprobeAsync("softdog", "nowayout=1");
        using (var unstoppable = new DeviceWatchdog())
            await Assert.ThrowsAsync<IOException>(() => unstoppable.PrepareAsync(Cancel));
        Assert.Equal("inactive", Attribute("state"));
        await ModprobeAsync("-r", "softdog");

        using (var killed = new DeviceWatchdog())
        {
            await killed.PrepareAsync(Cancel);
            Assert.Equal(("Software Watchdog", "inactive"), (Attribute("identity"), Attribute("state")));
            killed.Set(TimeSpan.FromSeconds(9));
        }
        Assert.Equal(("active", "9"), (Attribute("state"), Attribute("timeout")));

        using var next = new DeviceWatchdog();
        await next.PrepareAsync(Cancel);
        next.Set(TimeSpan.FromSeconds(4));
        next.Stop();
        await Task.Delay(TimeSpan.FromSeconds(6), Cancel);
        Assert.Equal(("inactive", "4"), (Attribute("state"), Attribute("timeout")));
    }

    private static string Attribute(string name) => File.ReadAllText($"/sys/class/watchdog/watchdog0/{name}").Trim();

    private static async Task ModprobeAsync(params string[] arguments) => (await Shell.RunAsync("modprobe", arguments)).MustSucceed();
}
