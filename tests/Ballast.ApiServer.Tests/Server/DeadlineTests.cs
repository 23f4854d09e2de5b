using System.Diagnostics;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Handlers;
using Microsoft.AspNetCore.Http;

namespace Ballast.ApiServer.Tests.Server;

/// <summary>Work that never waits, and so never sees a cancelled token by itself, ends all the same when nobody wants its result.</summary>
public sealed class DeadlineTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private bool _workedToTheEnd;

    [Fact]
    public async Task Work_ends_at_the_deadline_with_upstreams_answer()
    {
        var answer = await AnswerAsync(BareChain.Get("/work?timeout=50ms"));
        Assert.False(_workedToTheEnd);
        Assert.Equal(StatusCodes.Status504GatewayTimeout, answer.StatusCode);
        answer.Body.Position = 0;
        var status = JsonNode.Parse(answer.Body)!;
        Assert.Equal("Timeout", status["reason"]!.GetValue<string>());
        Assert.Equal("Timeout: request did not complete within the allotted timeout", status["message"]!.GetValue<string>());
    }

    [Fact]
    public async Task Work_ends_when_the_client_has_gone()
    {
        using var client = new CancellationTokenSource(TimeSpan.FromMilliseconds(50));
        var request = BareChain.Get("/work");
        request.RequestAborted = client.Token;
        await AnswerAsync(request);
        Assert.False(_workedToTheEnd);
    }

    private Task<HttpResponse> AnswerAsync(DefaultHttpContext http) =>
        new BareChain { Routes = [new("/work", WorkAsync)] }.AnswerAsync(http);

    /// <summary>Without end, but for a test that fails.</summary>
    private Task WorkAsync(ApiRequest request)
    {
        var started = Stopwatch.StartNew();
        while (started.Elapsed < Timeout / 2)
            CancellationScope.ThrowIfCanceled();
        _workedToTheEnd = true;
        return Answer.TextAsync(request, StatusCodes.Status200OK, "done");
    }
}
