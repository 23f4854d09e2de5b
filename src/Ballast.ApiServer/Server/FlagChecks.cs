using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Flags;

namespace Ballast.ApiServer.Server;

/// <summary>Each returns the flag's value, or throws a <see cref="UsageException"/> that says what would be right.</summary>
internal static class FlagChecks
{
    public static T AtLeast<T>(this Flag<T> flag, T least)
        where T : IComparable<T> =>
        flag.Value.CompareTo(least) >= 0 ? flag.Value : throw new UsageException($"--{flag.Name} must be at least {least}");

    public static string OneOf(this Flag<string> flag, params string[] allowed) =>
        allowed.Contains(flag.Value)
            ? flag.Value
            : throw new UsageException($"--{flag.Name} is \"{flag.Value}\", but must be {string.Join(" or ", allowed)}");

    public static string HttpsUrlOrEmpty(this Flag<string> flag) =>
        flag.Value.Length == 0 || (Uri.TryCreate(flag.Value, UriKind.Absolute, out var url) && url.Scheme == Uri.UriSchemeHttps)
            ? flag.Value
            : throw new UsageException($"--{flag.Name} is \"{flag.Value}\", but must be an https URL");
}
