using System.Net;
using Ballast.Client.LeaderElection;
using Ballast.ComponentBase.Commands;
using Ballast.Scheduler.Configuration;

namespace Ballast.Scheduler.Tests;

public sealed class KubeSchedulerCommandTests
{
    [Theory]
    [InlineData("", "10.0.0.1", false, "10.0.0.1:10259")]
    [InlineData("--leader-elect-early-takeover=false", "10.0.0.1", false, null)]
    [InlineData("--leader-elect-early-takeover=true", "10.0.0.1", true, null)]
    [InlineData("", "0.0.0.0", false, null)]
    public async Task Early_takeover_needs_the_flag_an_address_and_no_extender(
        string arguments,
        string address,
        bool hasExtender,
        string? endpoint
    )
    {
        var configuration = new SchedulerConfiguration { Extenders = hasExtender ? [new() { UrlPrefix = "http://extender" }] : [] };
        IPEndPoint? agreed = null;
        var command = ComponentCommand.Create("kube-scheduler", "", flags =>
        {
            var flag = new EarlyTakeoverFlag(flags);
            return (_, _) =>
            {
                agreed = KubeSchedulerCommand.EarlyTakeoverAt(configuration, flag, IPAddress.Parse(address), 10259);
                return Task.FromResult(0);
            };
        });

        Assert.Equal(0, await command.Parse(arguments).InvokeAsync(cancellationToken: TestContext.Current.CancellationToken));
        Assert.Equal(endpoint, agreed?.ToString());
    }
}
