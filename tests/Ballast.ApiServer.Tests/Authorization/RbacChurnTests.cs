using System.Runtime.CompilerServices;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Authorization;
using Ballast.ApiServer.Authorization.Rbac;

namespace Ballast.ApiServer.Tests.Authorization;

public sealed class RbacChurnTests
{
    [Fact]
    public void A_user_who_lives_on_does_not_keep_a_snapshot_alive()
    {
        var snapshot = UsedSnapshot();

        GC.Collect();

        Assert.False(snapshot.IsAlive);
    }

    [Fact]
    public void A_change_costs_about_the_same_beside_a_hundred_times_as_many_bindings() =>
        Assert.InRange(BytesOfChanges(WithBindings(10_000)), 1, 3 * BytesOfChanges(WithBindings(100)));

    private static long BytesOfChanges(RbacSnapshot snapshot)
    {
        var request = new AuthorizationAttributes(UserInfo.Authenticated("new"), "get") { Path = "/" };
        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var i = 0; i < 20; i++)
        {
            snapshot = snapshot.WithRole("shared", [new(["get"]) { NonResourceUrls = ["*"] }]).WithBinding("new", Binding("new"));
            Assert.Equal(AuthorizationDecision.Allow, snapshot.Decide(request).Decision);
            snapshot = snapshot.WithBinding("new", null);
            Assert.Equal(AuthorizationDecision.NoOpinion, snapshot.Decide(request).Decision);
        }
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }

    private static RbacSnapshot WithBindings(int count) =>
        Enumerable.Range(0, count).Aggregate(RbacSnapshot.Empty, (snapshot, i) => snapshot.WithBinding($"b{i}", Binding($"b{i}")));

    private static RoleBinding Binding(string name) =>
        new("", name, "ClusterRole", "shared", [new("User", name, ""), new("Group", "in-all", "")]);

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference UsedSnapshot()
    {
        var snapshot = WithBindings(1);
        snapshot.Decide(new AuthorizationAttributes(UserInfo.Anonymous, "get"));
        return new(snapshot);
    }
}
