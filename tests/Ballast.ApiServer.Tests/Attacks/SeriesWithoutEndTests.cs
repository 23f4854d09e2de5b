using System.Text;
using Ballast.ApiServer.Tests.Server;
using Prometheus;

namespace Ballast.ApiServer.Tests.Attacks;

/// <summary>Each name in a path that nobody serves made three series for good, also without credentials: memory without end.</summary>
public sealed class SeriesWithoutEndTests
{
    [Theory]
    [InlineData(true, 401)]
    [InlineData(false, 404)]
    public async Task What_is_not_served_has_no_series(bool isStranger, int code)
    {
        var name = $"series{Guid.NewGuid():N}";
        var chain = new BareChain { IsUnauthenticated = isStranger };
        foreach (var path in new[] { $"/apis/{name}/v1/cats", $"/apis/example.com/v1/{name}", $"/apis/example.com/v1/cats/tom/{name}" })
        {
            foreach (var query in new[] { "", "?watch=1" })
            {
                Assert.Equal(code, (await chain.AnswerAsync(BareChain.Get(path + query))).StatusCode);
            }
        }
        using var series = new MemoryStream();
        await Metrics.DefaultRegistry.CollectAndExportAsTextAsync(series, TestContext.Current.CancellationToken);
        Assert.DoesNotContain(name, Encoding.UTF8.GetString(series.ToArray()), StringComparison.Ordinal);
    }
}
