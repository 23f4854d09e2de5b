using Ballast.Client;
using Ballast.Client.Informers;
using Ballast.ComponentBase.ClusterDns;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Waiting;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.Proxy.Dns;

/// <summary>The cluster's last usable <see cref="DnsSettings"/>. They stay while their ConfigMap is wrong, gone or forbidden.</summary>
internal sealed class SettingsWatch
{
    /// <summary>A cluster that an older build has set up does not let nodes watch the ConfigMap, so the list may never come.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private readonly Informer<V1ConfigMap> _maps;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private bool _isRestored;

    public SettingsWatch(SharedInformerFactory informers, ComponentContext context)
    {
        _time = context.Time;
        _log = context.Logs.CreateLogger<SettingsWatch>();
        _maps = informers.ForOptional<V1ConfigMap>(ListScope.One("kube-system", DnsSettings.ConfigMap));
        _maps.AddHandler(added: map => Take(DnsSettings.In(map.Data)), updated: (_, map) => Take(DnsSettings.In(map.Data)));
    }

    public event Action? Changed;

    public DnsSettings Current { get; private set; } = DnsSettings.None;

    /// <summary>Begins with what an earlier process knew; before the informers start.</summary>
    public void Restore(string text)
    {
        _isRestored = true;
        Take(DnsSettings.Parse(text));
    }

    /// <summary>Ends as soon as <see cref="Current"/> is as good as it can be expected to get.</summary>
    public Task WaitAsync() =>
        _isRestored ? Task.CompletedTask : _maps.WaitForSyncAsync(CancellationToken.None).EndsWithinAsync(Patience, _time);

    private void Take(DnsSettings settings)
    {
        DnsMetrics.SettingsInvalid.Set(settings.Problem is null ? 0 : 1);
        if (settings.Problem is { } problem)
        {
            DnsMetrics.FailedReloads.Inc();
            _log.LogError("Keeping the last DNS settings that could be used: {Problem}", problem);
        }
        else if (settings != Current)
        {
            Current = settings;
            _log.LogInformation("Using new DNS settings");
            Changed?.Invoke();
        }
    }
}
