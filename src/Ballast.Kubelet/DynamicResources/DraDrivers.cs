using Ballast.Client;
using Ballast.Client.Controllers;
using Ballast.Kubelet.Plugins;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Runtimes;
using k8s.Models;

namespace Ballast.Kubelet.DynamicResources;

/// <summary>
/// The DRA drivers that have registered. The ResourceSlices of one that has gone are deleted, so that no more pods are scheduled to it.
/// </summary>
/// <param name="api">Null without an API server.</param>
internal sealed class DraDrivers(ApiClient? api, PodEnvironment environment) : IPluginHandler
{
    /// <summary>A driver that is only updated keeps its slices; upstream's delay.</summary>
    public static readonly TimeSpan WipingDelay = TimeSpan.FromSeconds(30);

    /// <summary>Stands for the drivers that went while the kubelet was down.</summary>
    private const string AnyDriver = "";

    private volatile IReadOnlyList<DraDriver> _all = [];

    private event Action<string>? Gone;

    public string Type => "DRAPlugin";

    /// <exception cref="RuntimeException">It is not registered.</exception>
    public DraDriver Get(string name) =>
        _all.FirstOrDefault(d => d.Name == name) ?? throw new RuntimeException($"DRA driver {name} is not registered");

    public string? Validate(string name, IReadOnlyList<string> versions) =>
        DraDriver.Services.Intersect(versions).Any()
            ? null
            : $"the plugin offers {string.Join(", ", versions)}, and the kubelet needs {string.Join(" or ", DraDriver.Services)}";

    public Task<IPlugin> RegisterAsync(string name, string socket, IReadOnlyList<string> versions, CancellationToken cancel) =>
        Task.FromResult<IPlugin>(new DraDriver(name, socket, DraDriver.Services.First(versions.Contains)));

    public void Update(IReadOnlyList<IPlugin> plugins)
    {
        var gone = _all.Select(d => d.Name).Except(plugins.Select(p => p.Name)).ToList();
        _all = [.. plugins.Cast<DraDriver>()];
        foreach (var name in gone)
            Gone?.Invoke(name);
    }

    public async Task RunAsync(CancellationToken cancel)
    {
        if (api is null)
            return;
        var logger = environment.Logs.CreateLogger<DraDrivers>();
        using var wipes = new ControllerLoop<string>("resource_slice_wipes", WipeAsync, environment.Time, logger);
        Gone += name => wipes.Queue.AddAfter(name, WipingDelay);
        wipes.Queue.AddAfter(AnyDriver, WipingDelay);
        await wipes.RunAsync(1, cancel);
    }

    private async Task WipeAsync(string driver, CancellationToken cancel)
    {
        var slices = api!.Resources<V1ResourceSlice>();
        var ofNode = $"spec.nodeName={environment.NodeName}";
        var drivers =
            driver == AnyDriver ? (await slices.ListAsync(new(FieldSelector: ofNode), cancel)).Items.Select(s => s.Spec.Driver) : [driver];
        foreach (var gone in drivers.Except(_all.Select(d => d.Name)))
            await slices.DeleteCollectionAsync(new(FieldSelector: $"{ofNode},spec.driver={gone}"), null, cancel);
    }
}
