using Ballast.Client;
using Ballast.Proxy.Services;
using k8s.Models;

namespace Ballast.Proxy.Tests.Services;

public sealed class ChangedServicesTests
{
    private static readonly DateTimeOffset Started = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly ObjectKey Service = new("default", "web");

    private readonly ChangedServices _changed = new(Started);

    [Theory]
    [InlineData(null, 5, 5)]
    [InlineData(3, 5, 5)]
    [InlineData(5, 5, null)]
    [InlineData(null, -5, null)]
    public void A_trigger_is_measured_once_unless_it_is_older_than_the_proxy(int? was, int now, int? cause) =>
        Assert.Equal(At(cause), _changed.CauseOf(was is null ? null : Slice(was), Slice(now)));

    [Fact]
    public void A_Service_that_is_already_waiting_keeps_its_first_cause()
    {
        foreach (var second in (int?[])[null, 3, 5, null])
            _changed.Add(Service, At(second));

        Assert.Equal(At(3), _changed.Take(Service));
        Assert.Empty(_changed.Keys);
    }

    private static DateTimeOffset? At(int? second) => second is null ? null : Started.AddSeconds(second.Value);

    private static V1EndpointSlice Slice(int? second) =>
        new()
        {
            AddressType = "IPv4",
            Endpoints = [],
            Metadata = new()
            {
                Annotations = new Dictionary<string, string> { ["endpoints.kubernetes.io/last-change-trigger-time"] = $"{At(second):O}" },
            },
        };
}
