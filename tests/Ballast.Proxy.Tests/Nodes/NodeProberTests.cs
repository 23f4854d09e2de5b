using Ballast.Client.Informers;
using Ballast.Proxy.Nodes;
using Ballast.Proxy.Tests.Fixtures;
using Ballast.Testing;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.Proxy.Tests.Nodes;

/// <summary>Each round is made by a new prober, so all that it knows of earlier rounds comes from the state file.</summary>
public sealed class NodeProberTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();
    private readonly TestApi _api = new();

    public void Dispose()
    {
        File.Delete(_file);
        _api.Dispose();
    }

    [Fact]
    public async Task A_node_is_lost_only_if_it_has_ever_answered()
    {
        Assert.False(await AvoidsAsync(ping: false));
        Assert.False(await AvoidsAsync(ping: true));
        Assert.True(await AvoidsAsync(ping: false));
        Assert.True(await AvoidsAsync(ping: false));
        Assert.False(await AvoidsAsync(ping: true));
    }

    [Fact]
    public async Task A_node_hangs_from_when_both_processes_ignore_a_connection_until_one_answers()
    {
        Assert.False(await AvoidsAsync(proxy: KnockResult.Ignored));
        Assert.False(await AvoidsAsync(kubelet: KnockResult.Ignored));
        Assert.False(await AvoidsAsync(proxy: KnockResult.Ignored, kubelet: KnockResult.Dropped));
        Assert.False(await AvoidsAsync(proxy: KnockResult.Dropped, kubelet: KnockResult.Ignored));
        Assert.True(await AvoidsAsync(proxy: KnockResult.Ignored, kubelet: KnockResult.Ignored));
        Assert.True(await AvoidsAsync(proxy: KnockResult.Dropped, kubelet: KnockResult.Dropped));
        Assert.False(await AvoidsAsync(proxy: KnockResult.Ignored));
    }

    private async Task<bool> AvoidsAsync(
        bool ping = true,
        KnockResult proxy = KnockResult.Answered,
        KnockResult kubelet = KnockResult.Answered
    )
    {
        await _api.PutAsync<V1Node>("there", "status: {addresses: [{type: InternalIP, address: 127.0.0.2}]}", ns: null);
        using var stop = new CancellationTokenSource();
        var (time, pings, knocks) = (new FakeTimeProvider(), 0, 0);
        var informers = new SharedInformerFactory(_api.Client, TimeProvider.System, NullLoggerFactory.Instance);
        var prober = new NodeProber(
            new("here") { ProbeNodes = true, ProbeStateFile = _file },
            new(informers.For<V1Node>(), "here"),
            _ => true,
            new((_, _) => Count(ref pings, ping), (target, _) => Count(ref knocks, target.Port == NodeProber.ProxyPort ? proxy : kubelet)),
            new(NullLoggerFactory.Instance, time)
        );
        informers.Start(stop.Token);
        var running = prober.RunAsync(stop.Token);
        await Eventually.TrueAsync(() =>
        {
            time.Advance(TimeSpan.FromSeconds(1));
            return pings > 3 && knocks > 2;
        });
        await stop.CancelAsync();
        await Task.WhenAll(running, informers.Completion);
        return prober.Unreachable.Contains("there");

        static Task<T> Count<T>(ref int calls, T answer)
        {
            Interlocked.Increment(ref calls);
            return Task.FromResult(answer);
        }
    }
}
