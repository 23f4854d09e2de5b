using Ballast.Scheduler.Framework;
using Ballast.Scheduler.Plugins.DynamicResources;
using k8s.Models;

namespace Ballast.Scheduler.Tests.Plugins.DynamicResources;

public class CelDeviceSelectorTests
{
    private static readonly V1Device Gpu = new()
    {
        Name = "gpu-0",
        Attributes = new Dictionary<string, V1DeviceAttribute>
        {
            ["model"] = new() { StringValue = "a100" },
            ["cores"] = new() { IntValue = 108 },
            ["ecc"] = new() { BoolValue = true },
            ["driverVersion"] = new() { Version = "1.2.3" },
            ["numa.example.com/node"] = new() { IntValue = 1 },
        },
        Capacity = new Dictionary<string, V1DeviceCapacity> { ["memory"] = new() { Value = new("40Gi") } },
    };

    [Theory]
    [InlineData("true", true)]
    [InlineData("device.driver == 'gpu.example.com'", true)]
    [InlineData("device.attributes['gpu.example.com'].model == 'a100'", true)]
    [InlineData("device.attributes['gpu.example.com'].cores > 200", false)]
    [InlineData("device.attributes['gpu.example.com'].ecc", true)]
    [InlineData("device.attributes['gpu.example.com'].driverVersion.isGreaterThan(semver('1.0.0'))", true)]
    [InlineData("device.attributes['numa.example.com'].node == 1", true)]
    [InlineData("device.capacity['gpu.example.com'].memory.compareTo(quantity('32Gi')) >= 0", true)]
    [InlineData("cel.bind(gpu, device.attributes['gpu.example.com'], gpu.ecc && gpu.cores == 108)", true)]
    [InlineData("device.allowMultipleAllocations", false)]
    [InlineData("'other.example.com' in device.attributes", false)]
    [InlineData("'numa.example.com' in device.attributes", true)]
    [InlineData("has(device.attributes['other.example.com'].model)", false)]
    public void Expressions_see_a_device_as_its_driver_describes_it(string expression, bool expected) =>
        Assert.Equal(expected, new CelDeviceSelector().Matches(expression, "gpu.example.com", Gpu));

    [Fact]
    public void Patterns_have_a_budget() =>
        A_selector_that_makes_no_sense_is_an_error(
            $"'{new string('a', 9000)}'.matches('{string.Concat(Enumerable.Repeat(".{0,999}", 9))}b')",
            "CEL runtime error: its regular expressions take too many steps"
        );

    [Theory]
    [InlineData("device.attributes['gpu.example.com'].color == 'red'", "CEL runtime error: no such key: color")]
    [InlineData("device.driver", "CEL compile error: must evaluate to bool or the unknown type, not string")]
    [InlineData("device.attributes['gpu.example.com'].model", "CEL runtime error: string is not a bool")]
    public void A_selector_that_makes_no_sense_is_an_error(string expression, string message) =>
        Assert.Equal(
            message,
            Assert.Throws<PluginException>(() => new CelDeviceSelector().Matches(expression, "gpu.example.com", Gpu)).Message
        );
}
