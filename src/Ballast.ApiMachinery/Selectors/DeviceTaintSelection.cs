using k8s.Models;

namespace Ballast.ApiMachinery.Selectors;

/// <summary>Which devices a DeviceTaintRule taints (KEP-5055).</summary>
public static class DeviceTaintSelection
{
    extension(V1DeviceTaintRule rule)
    {
        /// <summary>An empty selector selects every device, and a missing one selects none.</summary>
        public bool Selects(string driver, string pool, string device) =>
            rule.Spec.DeviceSelector is { } selector
            && (selector.Driver ?? driver) == driver
            && (selector.Pool ?? pool) == pool
            && (selector.Device ?? device) == device;
    }
}
