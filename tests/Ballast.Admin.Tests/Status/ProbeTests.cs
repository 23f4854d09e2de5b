using System.Net;
using System.Net.Sockets;
using Ballast.Admin.Status;
using Ballast.Etcd;
using Ballast.Testing;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.Admin.Tests.Status;

public sealed class ProbeTests
{
    private readonly FakeTimeProvider _time = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_time_until_a_question_is_sent_does_not_count()
    {
        var answer = new TaskCompletionSource<string>();
        var asked = Probe.RunAsync(
            _ =>
            {
                _time.Advance(TimeSpan.FromMinutes(1));
                return answer.Task;
            },
            _time,
            Cancel
        );
        _time.Advance(TimeSpan.FromSeconds(7));
        answer.SetResult("yes");
        Assert.Equal("yes", await asked);
    }

    [Fact]
    public async Task Nobody_goes_on_working_at_an_answer_that_is_late()
    {
        var token = CancellationToken.None;
        var asked = Probe.RunAsync(
            given =>
            {
                token = given;
                return new TaskCompletionSource<string>().Task;
            },
            _time,
            Cancel
        );
        _time.Advance(TimeSpan.FromSeconds(8));
        await Assert.ThrowsAsync<TimeoutException>(() => asked);
        Assert.True(token.IsCancellationRequested);
    }

    [Fact]
    public async Task An_etcd_member_that_is_late_is_unknown_and_one_that_is_away_is_not()
    {
        using var listener = new TcpListener(IPAddress.Loopback, TestPort.Reserve());
        listener.Start();
        var member = new Uri($"http://{listener.LocalEndpoint}");
        using var etcd = new EtcdClient(new EtcdOptions([member]) { ReadTimeout = TimeSpan.FromMinutes(1) }, TimeProvider.System);
        var asked = EtcdMemberStatus.AskAsync(etcd, "etcd-1", member, _time, Cancel);
        _time.Advance(TimeSpan.FromSeconds(8));
        var late = await asked;
        Assert.Equal((false, true, "it could not be asked in time"), (late.Healthy, late.Unknown, late.Error));

        listener.StopListening();
        using var another = new EtcdClient(new EtcdOptions([member]), TimeProvider.System);
        var away = await EtcdMemberStatus.AskAsync(another, "etcd-1", member, _time, Cancel);
        Assert.Equal((false, false), (away.Healthy, away.Unknown));
    }
}
