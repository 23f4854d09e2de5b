using System.Text;

namespace Ballast.Etcd;

/// <summary>Nothing in an object says who deleted it. So an API server puts the user's name here, first in the same transaction.</summary>
public static class WriteAuthor
{
    public const string Key = "write_author_key";

    public static KeyRevision Of(string user) => new(Key, KeyRevision.Any, Encoding.UTF8.GetBytes(user));
}
