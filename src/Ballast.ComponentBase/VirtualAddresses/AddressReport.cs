using Prometheus;

namespace Ballast.ComponentBase.VirtualAddresses;

/// <summary>A host's part in the election for an address, for <c>status</c> and alerts.</summary>
/// <param name="IsReachable">The host's neighbours and its router answer it no worse than they answer its peers.</param>
public sealed record AddressReport(string Address, bool IsHeld, bool IsReachable)
{
    /// <summary>False if the host must not hold it, as without a local endpoint.</summary>
    public bool IsCandidate { get; init; } = true;

    /// <summary>The host neither holds it nor has a sign of another holder.</summary>
    public bool IsVacant { get; init; }

    /// <summary>Its pings of full size are lost, and those of a peer are not.</summary>
    public bool LosesPings { get; init; }

    /// <summary>Why the host would not serve it, by its own account.</summary>
    public string? Obstacle { get; init; }

    public static void Expose(CollectorRegistry registry, Func<IReadOnlyList<AddressReport>> reports)
    {
        var metrics = Prometheus.Metrics.WithCustomRegistry(registry);
        var held = metrics.CreateGauge("ballast_virtual_address_held", "1 on its holder, 0 on the other candidates of a link.", "address");
        var vacant = metrics.CreateGauge("ballast_virtual_address_vacant", "1 on a candidate that knows of no holder.", "address");
        var unreachable = metrics.CreateGauge("ballast_virtual_address_unreachable", "1 on a holder that gets no answers.", "address");
        registry.AddBeforeCollectCallback(() =>
        {
            var now = reports().Where(report => report.IsCandidate || report.IsHeld).ToList();
            foreach (var gone in held.GetAllLabelValues().ExceptBy(now.Select(report => report.Address), labels => labels[0]).ToList())
            {
                held.RemoveLabelled(gone);
                vacant.RemoveLabelled(gone);
                unreachable.RemoveLabelled(gone);
            }
            foreach (var report in now)
            {
                held.WithLabels(report.Address).Set(report.IsHeld ? 1 : 0);
                vacant.WithLabels(report.Address).Set(report.IsVacant ? 1 : 0);
                unreachable.WithLabels(report.Address).Set(report is { IsHeld: true, IsReachable: false } ? 1 : 0);
            }
        });
    }
}
