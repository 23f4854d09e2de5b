namespace Ballast.Apply.Tests.Plans;

public sealed class EtcdHistoryTests
{
    [Theory]
    [InlineData(7UL, 1UL, new ulong[] { 1 }, true)] // reverted to when it was alone
    [InlineData(8UL, 2UL, new ulong[] { 1, 2, 3 }, true)] // restored without the others
    [InlineData(7UL, 1UL, new ulong[] { 1, 2, 3 }, false)] // in an election
    [InlineData(7UL, 2UL, new ulong[] { 1, 2 }, false)] // has not heard of a new member
    public void Only_definite_evidence_stops_a_run(ulong cluster, ulong leader, ulong[] members, bool isSplit)
    {
        var survey = Scene
            .Running("cp1 cp2 cp3")
            .Facts("cp1", f => f with { EtcdHistory = new(cluster, leader, 5, members) })
            .Facts("cp2", f => f with { EtcdHistory = new(7, 2, 9, [1, 2, 3]) });

        Assert.Matches(isSplit ? "cp1 at revision 5; cp2 at revision 9" : "^$", string.Concat(survey.Plan.Problems));
    }
}
