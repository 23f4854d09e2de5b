using Ballast.Admin.EtcdQuorum;

namespace Ballast.Admin.Tests.EtcdQuorum;

public sealed class MemberProblemTests
{
    [Theory]
    [InlineData(true, 5000, null)]
    [InlineData(true, 4500, null)]
    [InlineData(true, 3000, "the etcd member c is 2000 revisions behind")]
    [InlineData(false, 5000, "the etcd member c is not healthy: no answer")]
    public void A_member_that_has_to_catch_up_is_as_good_as_none(bool healthy, long revision, string? problem)
    {
        MemberStatus[] members = [Member("a", true, 5000), Member("b", true, 4990), Member("c", healthy, revision)];
        Assert.Equal(problem, MemberStatus.Problem(members, _ => true));
        Assert.Null(MemberStatus.Problem(members, m => m.Name != "c"));
    }

    private static MemberStatus Member(string name, bool healthy, long revision) =>
        new(name, name, "", "", Learner: false, healthy, Leader: false, "3.5.0", revision, 0, 0, healthy ? "" : "no answer");
}
