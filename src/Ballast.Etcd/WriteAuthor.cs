using System.Text;

namespace Ballast.Etcd;

/// <summary>Nothing in an object says who deleted it. So an API server puts the user's name here, first in the same transaction.</summary>
public static class WriteAuthor
{
    /// <summary>Below the API servers' prefix, where etcd's own RBAC lets them write.</summary>
    public const string Key = "ballast/author";

    public static KeyRevision Of(string registry, string user) => new(registry + Key, KeyRevision.Any, Encoding.UTF8.GetBytes(user));
}
