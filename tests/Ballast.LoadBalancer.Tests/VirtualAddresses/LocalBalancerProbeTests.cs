using System.Net;
using Ballast.LoadBalancer.VirtualAddresses;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.LoadBalancer.Tests.VirtualAddresses;

public sealed class LocalBalancerProbeTests
{
    [Theory]
    [InlineData(HttpStatusCode.ServiceUnavailable, 45, true)]
    [InlineData(HttpStatusCode.ServiceUnavailable, 55, false)]
    [InlineData(null, 3, false)]
    public void It_stays_fit_through_an_etcd_election_but_not_if_it_dies(HttpStatusCode? answer, int ticks, bool fit)
    {
        var (time, status) = (new FakeTimeProvider(), new Readyz());
        using var http = new HttpClient(status);
        var balancer = new LocalBalancerProbe(http, new("http://127.0.0.1/readyz"), time);
        Assert.True(Ticks(balancer, time, count: 3)[^1]);
        status.Answer = answer;
        Assert.Equal(fit, Ticks(balancer, time, ticks)[^1]);
    }

    [Fact]
    public void It_stays_fit_through_the_etcd_election_that_follows_a_pause_of_all_hosts()
    {
        var (time, status) = (new FakeTimeProvider(), new Readyz());
        using var http = new HttpClient(status);
        var balancer = new LocalBalancerProbe(http, new("http://127.0.0.1/readyz"), time);
        Assert.True(Ticks(balancer, time, count: 3)[^1]);

        time.Advance(TimeSpan.FromSeconds(30));
        status.Answer = HttpStatusCode.ServiceUnavailable;

        Assert.All(Ticks(balancer, time, count: 40), Assert.True);
        Assert.False(Ticks(balancer, time, count: 15)[^1]);
    }

    /// <param name="answers">Green, red, or none because it restarts.</param>
    [Theory]
    [InlineData("rg", true)]
    [InlineData("grggggg", false)]
    [InlineData("grgggggggggggggggggggg", true)]
    [InlineData("gr-rg", true)]
    public async Task After_a_break_it_is_prompt_only_when_it_has_stayed_green(string answers, bool isPrompt)
    {
        var status = new Readyz();
        using var http = new HttpClient(status);
        var balancer = new LocalBalancerProbe(http, new("http://127.0.0.1/readyz"), new FakeTimeProvider());
        foreach (var answer in answers)
        {
            status.Answer = answer switch
            {
                'g' => HttpStatusCode.OK,
                'r' => HttpStatusCode.InternalServerError,
                _ => null,
            };
            await balancer.AskAsync();
        }
        Assert.Equal(isPrompt, balancer.IsPrompt());
    }

    [Fact]
    public async Task A_balancer_that_has_sent_its_clients_away_gets_no_grace()
    {
        var status = new Readyz();
        using var http = new HttpClient(status);
        var balancer = new LocalBalancerProbe(http, new("http://127.0.0.1/readyz"), new FakeTimeProvider());
        Assert.Equal((true, false), (await balancer.AskAsync(), balancer.CanDepart));
        status.Departed = "false";
        Assert.Equal((true, true), (await balancer.AskAsync(), balancer.CanDepart));
        (status.Departed, status.Answer) = ("true", HttpStatusCode.InternalServerError);
        Assert.Equal((false, false), (await balancer.AskAsync(), balancer.CanDepart));
    }

    [Fact]
    public void A_question_that_times_out_while_this_host_is_paused_does_not_count()
    {
        var (time, status) = (new FakeTimeProvider(), new Readyz());
        using var http = new HttpClient(status);
        var balancer = new LocalBalancerProbe(http, new("http://127.0.0.1/readyz"), time);
        Assert.True(Ticks(balancer, time, count: 2)[^1]);
        status.TimesOut = true;
        Assert.True(Ticks(balancer, time, count: 1)[^1]);

        time.Advance(TimeSpan.FromSeconds(1.5));
        status.TimesOut = false;

        Assert.All(Ticks(balancer, time, count: 10), Assert.True);
    }

    [Theory]
    [InlineData(100, 10)]
    [InlineData(1500, 6)] // This host is so busy that each tick comes late.
    public void A_balancer_that_hangs_is_unfit_until_it_answers_again(int tickMilliseconds, int ticks)
    {
        var (time, status) = (new FakeTimeProvider(), new Readyz());
        using var http = new HttpClient(status);
        var balancer = new LocalBalancerProbe(http, new("http://127.0.0.1/readyz"), time);
        Assert.True(Ticks(balancer, time, count: 2)[^1]);

        status.TimesOut = true;
        Ticks(balancer, time, ticks - 1, tickMilliseconds);
        Assert.All(Ticks(balancer, time, count: 20, tickMilliseconds), Assert.False);

        status.TimesOut = false;
        Assert.True(Ticks(balancer, time, count: 3)[^1]);
    }

    /// <returns>What the election is told in each of its ticks.</returns>
    private static List<bool> Ticks(LocalBalancerProbe balancer, FakeTimeProvider time, int count, int milliseconds = 100)
    {
        var verdicts = new List<bool>();
        for (var tick = 0; tick < count; tick++)
        {
            time.Advance(TimeSpan.FromMilliseconds(milliseconds));
            verdicts.Add(balancer.IsReady());
        }
        return verdicts;
    }

    private sealed class Readyz : HttpMessageHandler
    {
        public string? Departed { get; set; }

        public bool TimesOut { get; set; }

        public HttpStatusCode? Answer { get; set; } = HttpStatusCode.OK;

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel)
        {
            if (TimesOut)
                throw new TaskCanceledException();
            var response = new HttpResponseMessage(Answer ?? throw new HttpRequestException("connection refused"));
            if (Departed is not null)
                response.Headers.Add("Ballast-Departed", Departed);
            return Task.FromResult(response);
        }
    }
}
