using Ballast.ApiServer.Server;
using Ballast.ComponentBase.Health;
using Ballast.Testing;
using Ballast.Testing.ApiServer;

namespace Ballast.ApiServer.Tests.Server;

public sealed class ReadyzHeartbeatsTests(ApiServerFixture fixture)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_node_gets_them_past_the_request_timeout_until_the_shutdown_begins()
    {
        var delay = new HeldDelay();
        await using var server = await TestApiServer.StartAsync(
            fixture.Etcd,
            o => o with { ShutdownDelayDuration = HeldDelay.Length },
            delay
        );
        using var node = server.ClientFor("system:node:worker", "system:nodes");
        using var answer = await node.GetAsync("/readyz?heartbeat=500ms&timeout=100ms", HttpCompletionOption.ResponseHeadersRead, Cancel);
        Assert.Equal(HeartbeatApi.MediaType, answer.Content.Headers.ContentType?.MediaType);
        await using var body = await answer.Content.ReadAsStreamAsync(Cancel);
        var first = new byte[2];
        await body.ReadExactlyAsync(first, Cancel).AsTask().WaitAsync(Patience.Seconds(60), Cancel);
        Assert.All(first, heartbeat => Assert.Contains(heartbeat, (byte[])[HeartbeatApi.Prompt, HeartbeatApi.Slow]));

        var stopped = server.Server.StopAsync();

        try
        {
            await body.CopyToAsync(Stream.Null, Cancel).WaitAsync(Patience.Seconds(60), Cancel);
            Assert.Contains(
                "[-]shutdown",
                await (await node.GetAsync("/readyz", Cancel)).Content.ReadAsStringAsync(Cancel),
                StringComparison.Ordinal
            );
        }
        finally
        {
            delay.End();
            await stopped;
        }
    }

    [Fact]
    public async Task One_account_gets_only_so_many_at_once()
    {
        using var client = fixture.Server.ClientFor("greedy");
        List<HttpResponseMessage> streams = [];
        while (streams.Count < ReadyzHeartbeats.MostPerUser)
            await Eventually.TrueAsync(OpensAsync, "a stream within the limit");
        Assert.False(await OpensAsync());

        streams[0].Dispose();
        await Eventually.TrueAsync(OpensAsync, "a stream in place of the one that has ended");
        streams.ForEach(stream => stream.Dispose());

        async Task<bool> OpensAsync()
        {
            var answer = await client.GetAsync("/readyz?heartbeat=1m", HttpCompletionOption.ResponseHeadersRead, Cancel);
            if (answer.Content.Headers.ContentType?.MediaType == HeartbeatApi.MediaType)
                streams.Add(answer);
            return streams.Contains(answer);
        }
    }

    [Theory]
    [InlineData(null, "/readyz?heartbeat=1s")]
    [InlineData("someone", "/readyz?heartbeat=1ms")]
    [InlineData("someone", "/readyz?heartbeat=1000h")]
    [InlineData("someone", "/readyz?heartbeat=often")]
    [InlineData("someone", "/livez?heartbeat=1s")]
    public async Task Others_get_the_usual_answer(string? user, string path)
    {
        using var client = fixture.Server.ClientFor(user);
        await Eventually.TrueAsync(async () => (await client.GetAsync(path, Cancel)).IsSuccessStatusCode, path);
        Assert.Equal("ok", await client.GetStringAsync(path, Cancel));
    }
}
