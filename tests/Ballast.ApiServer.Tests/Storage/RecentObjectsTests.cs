using System.Text;
using Ballast.ApiServer.Storage;

namespace Ballast.ApiServer.Tests.Storage;

public sealed class RecentObjectsTests
{
    [Fact]
    public void Only_the_same_change_is_shared()
    {
        var recent = new RecentObjects();
        var first = recent.Share(Stored("a"));
        Assert.Same(first, recent.Share(Stored("a")));
        foreach (var other in (StoredObject[])[Stored("a", keyId: "encrypted"), Stored("restored")])
            Assert.Same(other, recent.Share(other));
    }

    private static StoredObject Stored(string uid, string? keyId = null) =>
        StoredObject.FromStored("x", 7, Encoding.UTF8.GetBytes($$$"""{"metadata":{"uid":"{{{uid}}}"}}"""), keyId);
}
