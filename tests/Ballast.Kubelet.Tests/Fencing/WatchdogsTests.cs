using Ballast.Kubelet.Fencing;

namespace Ballast.Kubelet.Tests.Fencing;

public sealed class WatchdogsTests
{
    [Theory]
    [InlineData(null, "pid:[4026531836]", null)]
    [InlineData("/", "pid:[4026532300]", null)]
    [InlineData("/", null, null)]
    [InlineData("/nonexistent/hosts/worker-1", "pid:[4026531836]", typeof(LabWatchdog))]
    [InlineData("/", "pid:[4026531836]", typeof(DeviceWatchdog))]
    public void Only_a_host_that_is_the_whole_machine_gets_the_kernels_watchdog(string? root, string? pidNamespace, Type? kind)
    {
        using var watchdog = Watchdogs.Of(root, pidNamespace, TimeProvider.System); // Choosing one opens nothing.
        Assert.Equal(kind, watchdog?.GetType());
    }
}
