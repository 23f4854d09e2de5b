using Ballast.ApiServer.Storage.Caching;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.ApiServer.Tests.Storage;

public sealed class EtcdProbeTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly List<TaskCompletionSource> _reads = [];
    private readonly EtcdProbe _probe;

    public EtcdProbeTests() => _probe = new(ReadAsync, _time);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Those_who_ask_within_a_moment_share_a_read_even_if_the_first_leaves()
    {
        using var leaving = new CancellationTokenSource();
        var (first, second) = (_probe.AskAsync(leaving.Token), _probe.AskAsync(Cancel));
        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        _reads.Single().SetResult();
        Assert.Null(await second);
        Assert.Null(await _probe.AskAsync(Cancel));
        Assert.Single(_reads);
    }

    [Fact]
    public async Task A_late_answer_is_no_proof_for_who_asks_later()
    {
        var early = _probe.AskAsync(Cancel);
        _time.Advance(TimeSpan.FromMilliseconds(250));
        var late = _probe.AskAsync(Cancel);
        _reads[0].SetResult();
        Assert.Null(await early);
        _time.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal("etcd did not answer within 2 s", await late);
    }

    [Fact]
    public async Task A_failure_is_not_kept()
    {
        var failed = _probe.AskAsync(Cancel);
        _reads[0].SetCanceled(Cancel);
        Assert.NotNull(await failed);
        var next = _probe.AskAsync(Cancel);
        _reads[1].SetResult();
        Assert.Null(await next);
    }

    private Task ReadAsync(CancellationToken cancel)
    {
        _reads.Add(new());
        return _reads[^1].Task.WaitAsync(cancel);
    }
}
