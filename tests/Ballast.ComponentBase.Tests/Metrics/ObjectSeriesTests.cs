using Ballast.ComponentBase.Metrics;
using Ballast.Testing;
using Microsoft.Extensions.Time.Testing;
using static Prometheus.Metrics;

namespace Ballast.ComponentBase.Tests.Metrics;

public sealed class ObjectSeriesTests
{
    [Fact]
    public async Task The_series_of_a_deleted_object_go_after_a_while_unless_it_has_come_back()
    {
        var (series, time) = (new ObjectSeries(), new FakeTimeProvider());
        var requests = series.Of(WithCustomRegistry(NewCustomRegistry()).CreateCounter("requests", "", "group", "name"), "name", "group");

        series.Update(["gone.g", "back.g", "stays.g"], ["stays.g"], time);
        series.Update(["stays.g"], ["back.g", "stays.g"], time);
        foreach (var name in (string[])["gone", "back", "stays"])
            requests.WithLabels("g", name).Inc();
        time.Advance(2 * ObjectSeries.KeptFor);

        await Eventually.TrueAsync(() => requests.GetAllLabelValues().Count() < 3);
        Assert.Equal(["back", "stays"], requests.GetAllLabelValues().Select(labels => labels[1]).Order());
    }
}
