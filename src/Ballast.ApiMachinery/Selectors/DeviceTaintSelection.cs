using k8s.Models;

namespace Ballast.ApiMachinery.Selectors;

/// <summary>Which devices a DeviceTaintRule taints, and how (KEP-5055).</summary>
public static class DeviceTaintSelection
{
    extension(V1beta2DeviceTaintRule rule)
    {
        /// <summary>The taint as a driver would write it into a ResourceSlice.</summary>
        public V1DeviceTaint Taint =>
            new()
            {
                Key = rule.Spec.Taint.Key,
                Value = rule.Spec.Taint.Value,
                Effect = rule.Spec.Taint.Effect,
                TimeAdded = rule.Spec.Taint.TimeAdded,
            };

        /// <summary>An empty selector selects every device, and a missing one selects none.</summary>
        public bool Selects(string driver, string pool, string device) =>
            rule.Spec.DeviceSelector is { } selector
            && (selector.Driver ?? driver) == driver
            && (selector.Pool ?? pool) == pool
            && (selector.Device ?? device) == device;
    }
}
