using Ballast.Scheduler.Framework;
using k8s.Models;

namespace Ballast.Scheduler.Plugins.DynamicResources;

/// <summary>Reports whether a device is what an expression asks for.</summary>
internal interface IDeviceSelector
{
    /// <exception cref="PluginException">The expression is invalid, or fails for this device.</exception>
    bool Matches(string expression, string driver, V1Device device);
}
