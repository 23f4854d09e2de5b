using Ballast.Admin.Status;
using k8s.Models;

namespace Ballast.Admin.Tests.Status;

public sealed class NodeClocksTests
{
    private static readonly DateTime Now = new(2027, 1, 1, 12, 0, 0, DateTimeKind.Utc);

    /// <summary>The node <c>right</c> has just renewed its Lease, at revision 100.</summary>
    [Theory]
    [InlineData(600, 0, 90, "the clock of other is ahead of this machine's")]
    [InlineData(600, 600, 90, "the clock of other is ahead of this machine's")] // with its own API server
    [InlineData(-600, 0, 90, "the clock of other is behind this machine's")]
    [InlineData(-600, -600, 110, "the clock of other is behind this machine's")]
    [InlineData(-600, -600, 90, null)] // dead for ten minutes
    [InlineData(-40, -40, 110, null)]
    [InlineData(0, 600, 110, null)] // The API server's host is named by its own heartbeat.
    public void A_wrong_clock_is_told_from_a_dead_node(int renewed, int stamped, int revision, string? summary)
    {
        V1Lease[] heartbeats = [Heartbeat("right", -1, -1, 100), Heartbeat("other", renewed, stamped, revision)];

        Assert.Equal(summary, NodeClocks.Problems(heartbeats, Now).SingleOrDefault()?.Summary);
    }

    [Theory]
    [InlineData(-300, "the clock of the API server is behind this machine's")]
    [InlineData(-30, null)]
    public void If_all_hosts_are_behind_the_API_servers_response_shows_it(int seconds, string? summary) =>
        Assert.Equal(summary, NodeClocks.OfApiServer(Now.AddSeconds(seconds), Now).SingleOrDefault()?.Summary);

    private static V1Lease Heartbeat(string node, int renewed, int stamped, int revision) =>
        new()
        {
            Metadata = new()
            {
                Name = node,
                ResourceVersion = $"{revision}",
                ManagedFields = [new() { Time = Now.AddSeconds(stamped) }],
            },
            Spec = new() { RenewTime = Now.AddSeconds(renewed) },
        };
}
