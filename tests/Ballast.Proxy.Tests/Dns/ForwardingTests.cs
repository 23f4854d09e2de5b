using System.Net;
using System.Net.Sockets;
using System.Text;
using Ballast.Proxy.Dns;
using Ballast.Proxy.Tests.Fixtures;
using Ballast.Testing;
using CsCheck;
using k8s.Models;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.Proxy.Tests.Dns;

/// <summary>The server's clock stands still, so whatever is answered has not waited for a timeout.</summary>
public sealed class ForwardingTests : IAsyncLifetime
{
    private readonly TestApi _api = new();
    private readonly FakeTimeProvider _time = new();
    private readonly FakeResolver _live = new("192.0.2.1");
    private readonly FakeResolver _dead = new();
    private readonly string _state = Path.GetTempFileName();
    private DnsNode _node = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => await _api.PutAsync<V1Service>("web", "spec: {clusterIP: 10.96.0.5}");

    public async ValueTask DisposeAsync()
    {
        if (_node is not null)
            await _node.DisposeAsync();
        _live.Dispose();
        _dead.Dispose();
        _api.Dispose();
        File.Delete(_state);
    }

    [Fact]
    public async Task A_pod_that_floods_a_dead_resolver_gets_every_name_of_the_cluster()
    {
        await StartAsync($"forwarders: '{_dead.Endpoint}'");
        using var flood = new UdpClient();
        for (var i = 0; i < DnsServer.MostPerClient + 100; i++)
        {
            await flood.SendAsync(DnsNode.Query($"n{i}.example.com"), _node.Endpoint, Cancel);
            if (i % 20 == 0)
                Assert.Equal("10.96.0.5", await _node.LookUpAsync(DnsNode.Web));
        }
        Assert.Equal("Refused", await _node.LookUpAsync("more.example.com"));
        Assert.InRange(_dead.Asked, 1, NameResolver.MostWaitingPerClient);
    }

    [Fact]
    public async Task A_name_of_the_cluster_overtakes_one_that_hangs_on_the_same_connection()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        await StartAsync($"forwarders: '{silent.LocalEndpoint}'");
        using var client = new TcpClient();
        await client.ConnectAsync(_node.Endpoint, Cancel);
        await DnsWire.WriteAsync(client.GetStream(), DnsNode.Query("example.com"), Cancel);
        await DnsWire.WriteAsync(client.GetStream(), DnsNode.Query(DnsNode.Web), Cancel);
        var first = await DnsWire.ReadAsync(client.GetStream(), Cancel).WaitAsync(Patience.Seconds(30), Cancel);
        Assert.Equal(DnsNode.Web, Assert.Single(DnsAnswer.Read(first).Records).Name);
    }

    [Fact]
    public async Task A_dead_first_resolver_delays_one_query_and_is_used_again_when_it_is_back()
    {
        await StartAsync($"forwarders: ['{_dead.Endpoint}', '{_live.Endpoint}']");
        Assert.Equal("192.0.2.1", await AfterTimeoutAsync(_dead, "first.example.com"));
        Assert.Equal("192.0.2.1", await _node.LookUpAsync("second.example.com"));
        _live.Answer(_ => DnsAnswer.Failure);
        Assert.Equal("ServFail", await _node.LookUpAsync("broken.example.com"));
        Assert.Equal(1, _dead.Asked);

        _dead.Answer(name => new(ResponseCode.NoError) { Records = [DnsRecord.Address(name, IPAddress.Parse("192.0.2.2"))] });
        await Eventually.TrueAsync(
            async () =>
            {
                _time.Advance(Upstream.Timeout);
                return await _node.LookUpAsync("third.example.com") == "192.0.2.2";
            },
            "a probe finds it"
        );
    }

    [Fact]
    public async Task A_resolver_that_forwards_to_the_cluster_is_found_out_and_passed_over()
    {
        await StartAsync($"forwarders: ['{_dead.Endpoint}', '{_live.Endpoint}']");
        _dead.Reply = async query => [await _node.ExchangeAsync(query.Message)];
        Assert.Equal("192.0.2.1", await AfterTimeoutAsync(_dead, "first.example.com"));
        var found = $"kubeproxy_dns_forwarding_loop{{to=\"{_dead.Endpoint}\"}} 1";
        await Eventually.TrueAsync(async () => (await MetricsAsync()).Contains(found, StringComparison.Ordinal), found);
        Assert.Equal("192.0.2.1", await _node.LookUpAsync("second.example.com"));
        Assert.Equal(1, _dead.Asked);
    }

    [Theory]
    [InlineData("", "NoError", 300, null, 30)]
    [InlineData("", "NoError", 7, null, 7)]
    [InlineData("", "NoError", 0, null, 0)]
    [InlineData("", "NoError", -1, null, 0)]
    [InlineData("maxTTL: 2m", "NoError", 300, null, 120)]
    [InlineData("size: 0", "NoError", 300, null, 0)]
    [InlineData("", "NXDomain", null, 300, 5)] // the SOA's minimum
    [InlineData("", "NoError", null, 3, 3)]
    [InlineData("", "NXDomain", null, null, 0)]
    [InlineData("", "ServFail", null, 300, 0)]
    public async Task An_answer_is_kept_for_as_long_as_it_is_valid(string cache, string code, int? ttl, int? soa, int kept)
    {
        _live.Answer(name =>
            new(Enum.Parse<ResponseCode>(code))
            {
                Records = ttl is null ? [] : [DnsRecord.Address(name, IPAddress.Loopback) with { Ttl = ttl.Value }],
                Authority = soa is null ? [] : [DnsRecord.Soa("example.com") with { Ttl = soa.Value }],
            }
        );
        await StartAsync($"{{forwarders: '{_live.Endpoint}', cache: {{{cache}}}}}");
        Assert.Equal(code, $"{(await _node.AskAsync("example.com")).Code}");
        if (kept > 0)
        {
            _time.Advance(TimeSpan.FromSeconds(kept - 1));
            var again = await _node.AskAsync("EXAMPLE.com");
            Assert.Equal((code, 1, 1), ($"{again.Code}", _live.Asked, again.Records.Concat(again.Authority).Single().Ttl));
            _time.Advance(TimeSpan.FromSeconds(1));
        }
        await _node.AskAsync("example.com");
        Assert.Equal(2, _live.Asked);
    }

    [Fact]
    public async Task The_cache_is_bounded_and_tells_types_and_DNSSEC_apart()
    {
        await StartAsync($"{{forwarders: '{_live.Endpoint}', cache: {{size: 2}}}}");
        foreach (var name in "a b a c a b".Split(' '))
            await _node.AskAsync(name);
        Assert.Equal("a b c b", string.Join(' ', _live.Questions.Select(question => question.Name)));
        DnsQuestion[] others =
        [
            new("b", RecordType.Aaaa),
            new("b", RecordType.A, DnssecOk: true),
            new("b", RecordType.A, CheckingDisabled: true),
        ];
        foreach (var other in others)
            await _node.ExchangeAsync(DnsQuery.For(other, overTcp: false).Message);
        Assert.Equal(others, _live.Questions.Skip(4));
        var metrics = await MetricsAsync();
        Assert.All(["cache_hits_total", "cache_evictions_total", "dns_requests_total", "proxy_request_duration_seconds_count"], name =>
            Assert.Matches($"(?m)^coredns_{name}{{.*}} [1-9]", metrics)
        );
    }

    [Fact]
    public async Task Addresses_come_in_changing_order_behind_their_alias_and_still_fit()
    {
        const string Target = "a-rather-long-name.of-a-content-delivery-network.example.net";
        var addresses = Enumerable.Range(1, 20).Select(i => DnsRecord.Address(Target, new([192, 0, 2, (byte)i])));
        _live.Answer(name => new(ResponseCode.NoError) { Records = [DnsRecord.Pointing(name, RecordType.Cname, Target), .. addresses] });
        await StartAsync($"forwarders: '{_live.Endpoint}'");
        HashSet<byte> firsts = [];
        for (var i = 0; i < 20; i++)
        {
            var answer = DnsAnswer.Read(await _node.ExchangeAsync(DnsQuery.For(new("www", RecordType.A), false, withEdns: false).Message));
            Assert.Equal((false, 21, Target), (answer.IsTruncated, answer.Records.Count, answer.Records[0].Target));
            firsts.Add(answer.Records[1].Data[3]);
        }
        Assert.NotEqual(1, firsts.Count);
    }

    [Fact]
    public async Task An_alias_of_what_is_truncated_and_cannot_be_had_over_TCP_is_truncated()
    {
        _live.Answer(_ => new(ResponseCode.NoError) { Bits = HeaderBits.Truncated });
        await _api.PutAsync<V1Service>("far", "spec: {type: ExternalName, externalName: example.com}");
        await StartAsync($"forwarders: '{_live.Endpoint}'");
        Assert.True((await _node.AskAsync("far.default.svc.cluster.local")).IsTruncated);
    }

    [Fact]
    public async Task An_alias_of_a_name_outside_the_cluster_waits_for_the_settings()
    {
        TaskCompletionSource<HttpResponseMessage?> listed = new();
        await _api.PutAsync<V1Service>("far", "spec: {type: ExternalName, externalName: example.com}");
        _api.Server.Intercept = (request, _) =>
            request.Method == HttpMethod.Get && request.RequestUri!.Segments[^1] == "configmaps"
                ? listed.Task
                : Task.FromResult<HttpResponseMessage?>(null);
        await StartAsync($"forwarders: '{_live.Endpoint}'");
        var answer = _node.AskAsync("far.default.svc.cluster.local");
        Assert.Equal("10.96.0.5", await _node.LookUpAsync(DnsNode.Web));
        listed.SetResult(null);
        Assert.Equal([192, 0, 2, 1], (await answer).Records[^1].Data);
    }

    [Fact]
    public async Task A_response_to_another_question_is_ignored_and_a_resolver_without_EDNS_is_asked_without()
    {
        var honest = _live.Reply;
        _live.Reply = async query =>
        {
            var other = DnsQuery.For(new("exbmple.com", RecordType.A), overTcp: false).Respond(new(ResponseCode.NXDomain));
            return DnsWire.WordAt(query.Message, 10) == 1
                ? [DnsQuery.Reject(query.Message)!]
                :
                [
                    [.. query.Message[..2], .. other[2..]],
                    .. await honest(query),
                ];
        };
        await StartAsync($"forwarders: '{_live.Endpoint}'");
        Assert.Equal("192.0.2.1", await _node.LookUpAsync("example.com"));
    }

    [Fact]
    public void A_damaged_response_is_malformed_or_can_be_passed_on()
    {
        var query = DnsQuery.For(new("www.example.com", RecordType.A), overTcp: false);
        DnsRecord[] records = [DnsRecord.Pointing("www.example.com", RecordType.Cname, "a.example.com"), DnsRecord.Soa("example.com")];
        var whole = query.Respond(new(ResponseCode.NoError) { Records = records[..1], Authority = records[1..] });
        Gen.Select(Gen.Int[2, whole.Length - 1], Gen.Byte)
            .Array[1, 3]
            .Sample(
                changes =>
                {
                    var response = whole.ToArray();
                    foreach (var (at, value) in changes)
                        response[at] = value;
                    var failure = Record.Exception(() => query.Respond(DnsAnswer.Read(response)));
                    Assert.True(failure is null or FormatException, $"{failure}");
                },
                iter: 3000
            );
    }

    [Fact]
    public async Task Settings_are_followed_while_it_runs_and_the_last_good_ones_outlive_nonsense_and_a_restart_without_the_API()
    {
        using var corp = new FakeResolver("192.0.2.7");
        await StartAsync($"forwarders: '{_live.Endpoint}'", _state);
        Assert.Equal("192.0.2.1", await _node.LookUpAsync("a.corp.test"));
        await DnsNode.ConfigureAsync(
            _api,
            $"{{forwarders: '{_live.Endpoint}', "
                + $"stubZones: {{corp.test: '{corp.Endpoint}', open.corp.test: '{_live.Endpoint}', local: '{corp.Endpoint}'}}, "
                + "hosts: {Git.Corp.Test.: [192.0.2.8, 192.0.2.9, '2001:db8::8']}, "
                + $"rewrites: {{api.test: {DnsNode.Web}, '*.old.test': '*.default.svc.cluster.local', '*.apps.old.test': git.corp.test}}}}"
        );
        await Eventually.TrueAsync(async () => await _node.LookUpAsync("a.corp.test") == "192.0.2.7", "the stub zone counts");
        await FollowsAsync();

        await DnsNode.ConfigureAsync(_api, "forwarders: [nonsense");
        await Eventually.TrueAsync(
            async () => (await MetricsAsync()).Contains("\ncoredns_reload_failed_total 1", StringComparison.Ordinal),
            "it is counted"
        );
        await FollowsAsync();

        await Eventually.TrueAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromSeconds(DnsRecord.TtlSeconds));
                return File.ReadAllText(_state).Contains("corp.test", StringComparison.Ordinal);
            },
            "they are saved"
        );
        await _node.DisposeAsync();
        _api.Server.Intercept = (_, _) => throw new HttpRequestException("nobody is there");
        _node = new(_api, _time, _state);
        await FollowsAsync();

        async Task FollowsAsync()
        {
            (string Name, string Answer)[] expected =
            [
                ("corp.test", "192.0.2.7"),
                ("notcorp.test", "192.0.2.1"),
                ("a.open.corp.test", "192.0.2.1"),
                (DnsNode.Web, "10.96.0.5"),
                ("git.corp.test", "192.0.2.8 192.0.2.9"),
                ("api.test", "10.96.0.5"),
                ("web.old.test", "10.96.0.5"),
                ("gone.old.test", "NXDomain"),
                ("old.test", "192.0.2.1"),
                ("a.b.apps.old.test", "192.0.2.8 192.0.2.9"),
            ];
            foreach (var (name, answer) in expected)
                Assert.Equal((name, answer), (name, await _node.LookUpAsync(name)));
            Assert.Equal("git.corp.test", (await _node.AskAsync("8.2.0.192.in-addr.arpa", RecordType.Ptr)).Records.Single().Target);
            Assert.True(await _node.AskAsync("git.corp.test", RecordType.MX) is { Code: ResponseCode.NoError, Records: [] });
        }
    }

    [Fact]
    public async Task A_node_that_may_not_watch_the_settings_answers_all_the_same()
    {
        _api.Server.Intercept = (request, _) =>
            Task.FromResult(request.RequestUri!.Segments[^1] == "configmaps" ? new HttpResponseMessage(HttpStatusCode.Forbidden) : null);
        _node = new(_api, _time);
        Assert.Equal("10.96.0.5", await _node.LookUpAsync(DnsNode.Web));
        _time.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal("NXDomain", await _node.LookUpAsync("example.com"));
    }

    private static async Task<string> MetricsAsync()
    {
        using var text = new MemoryStream();
        await Prometheus.Metrics.DefaultRegistry.CollectAndExportAsTextAsync(text, Cancel);
        return Encoding.UTF8.GetString(text.ToArray());
    }

    private async Task StartAsync(string settings, string? stateFile = null)
    {
        await DnsNode.ConfigureAsync(_api, settings);
        _node = new(_api, _time, stateFile);
        Assert.Equal("10.96.0.5", await _node.LookUpAsync(DnsNode.Web));
    }

    private async Task<string> AfterTimeoutAsync(FakeResolver silent, string name)
    {
        var answer = _node.LookUpAsync(name);
        await Eventually.TrueAsync(() => silent.Asked == 1, "it is asked");
        _time.Advance(Upstream.Timeout);
        return await answer;
    }
}
