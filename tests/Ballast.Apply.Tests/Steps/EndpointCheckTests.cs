using System.Net;
using Ballast.Admin.Configuration;
using Ballast.Apply.Agent;
using Ballast.Apply.Steps;

namespace Ballast.Apply.Tests.Steps;

public sealed class EndpointCheckTests
{
    private static readonly ClusterFile File = new()
    {
        Cluster = new() { ControlPlaneEndpoint = "api.example.com:6443" },
        Hosts =
        [
            .. Enumerable
                .Range(1, 3)
                .Select(i => new ClusterFileHost
                {
                    Address = IPAddress.Parse($"10.0.0.{i}"),
                    Role = ClusterFileRole.ControlPlane,
                    Ssh = new(""),
                }),
        ],
    };

    /// <param name="addresses">With a ! after each that does not answer.</param>
    [Theory]
    [InlineData("10.0.0.9", "a load balancer at 10.0.0.9; the API answers there", null)]
    [InlineData("10.0.0.1 10.0.0.2 10.0.0.3", "the addresses of 3 of the 3 control planes; the API answers there", null)]
    [InlineData(
        "10.0.0.1 10.0.0.2!",
        "the addresses of 2 of the 3 control planes",
        "does not lead to the API at each of its addresses (10.0.0.2: refused)"
    )]
    [InlineData("10.0.0.1", "the addresses of 1 of the 3 control planes", "leads only to 10.0.0.1, and is lost with that machine")]
    [InlineData("", "its name has no address", "has no address: add its name to DNS")]
    public void It_says_what_the_endpoint_is(string addresses, string found, string? problem) =>
        Assert.Equal(
            (found, problem is null ? null : $"the endpoint api.example.com:6443 {problem}"),
            EndpointCheck.Judge(
                File,
                [
                    .. addresses
                        .Split(' ', StringSplitOptions.RemoveEmptyEntries)
                        .Select(address => new EndpointAddress(address.TrimEnd('!'), address[^1] == '!' ? "refused" : null)),
                ]
            )
        );
}
