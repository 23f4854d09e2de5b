using Ballast.Kubelet.Volumes;
using Ballast.Testing;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.Kubelet.Tests.Volumes;

public sealed class SharedReadsTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly SharedReads _reads;
    private int _version;

    public SharedReadsTests() => _reads = new(_time);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Pods_share_the_read_of_one_object_for_a_moment()
    {
        Assert.Equal(1, await ReadAsync("a/map"));
        Assert.Equal(1, await ReadAsync("a/map"));
        Assert.Equal(2, await ReadAsync("b/map"));
        Assert.Equal("secret", await _reads.ReadAsync("a/map", after: 0, () => Task.FromResult("secret"), Cancel));

        _time.Advance(SharedReads.Kept);

        await Eventually.TrueAsync(async () => await ReadAsync("a/map") == 3, "a new read");
    }

    [Fact]
    public async Task A_pod_never_gets_a_read_that_is_older_than_its_own()
    {
        await ReadAsync("a/map");
        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(2, await ReadAsync("a/map", after: _time.GetTimestamp()));
    }

    [Fact]
    public async Task A_pod_that_gives_up_does_not_end_the_read_for_the_others()
    {
        var answer = new TaskCompletionSource<int>();
        using var impatient = new CancellationTokenSource();
        var first = _reads.ReadAsync("a/map", after: 0, () => answer.Task, impatient.Token);
        var second = ReadAsync("a/map");

        await impatient.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        answer.SetResult(7);

        Assert.Equal(7, await second);
    }

    private Task<int> ReadAsync(string name, long after = 0) => _reads.ReadAsync(name, after, () => Task.FromResult(++_version), Cancel);
}
