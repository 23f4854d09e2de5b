using Ballast.Admin.Status;

namespace Ballast.Admin.Tests.Status;

public sealed class VirtualAddressProblemsTests
{
    [Theory]
    [InlineData(null, null, null)]
    [InlineData(new[] { "a" }, true, null)]
    [InlineData(new[] { "a" }, false, "does not answer (a holds it)")]
    [InlineData(new[] { "a", "b" }, true, "has 2 holders (a, b)")]
    [InlineData(new string[0], false, "has no holder (no host that answers has it)")]
    public void The_endpoint_needs_one_holder_that_answers(string[]? holders, bool? answers, string? problem)
    {
        var status = new ClusterStatus("", "", "", "")
        {
            VirtualAddress = new("192.0.2.1", "") { Holders = holders, Answers = answers },
        };

        var found = HealthChecks.Run(status).SingleOrDefault(p => p.Check == HealthChecks.Endpoint);

        Assert.Equal(problem, found?.Sentence["the virtual address 192.0.2.1 ".Length..]);
        Assert.Equal(answers == false, found?.IsCritical == true);
    }

    [Theory]
    [InlineData(true, "the virtual address 192.0.2.1 is on a broken node")]
    [InlineData(false, null)]
    public void A_broken_node_is_named_if_it_holds_the_address(bool holds, string? summary) =>
        Assert.Equal(
            summary,
            VirtualAddressProblems
                .OfPool([("a", new("192.0.2.1", holds, true) { Obstacle = "why" }), ("b", new("192.0.2.1", !holds, true))])
                .SingleOrDefault()
                ?.Summary
        );

    [Fact]
    public void A_node_that_alone_hears_no_holder_does_not_make_an_address_vacant() =>
        Assert.Empty(
            VirtualAddressProblems.OfPool([("a", new("192.0.2.1", false, false) { IsVacant = true }), ("b", new("192.0.2.1", false, true))])
        );
}
