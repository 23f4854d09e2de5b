namespace Ballast.Admin.Configuration;

public static class ClusterName
{
    /// <summary>Returns the name. It becomes a folder, so it must not be empty or a path.</summary>
    /// <exception cref="ClusterException">It is not valid.</exception>
    public static string Check(string name) =>
        IsValid(name)
            ? name
            : throw new ClusterException(
                $"the name \"{name}\" is not valid: use up to 40 lower-case letters, digits and dashes, with a letter or digit at both "
                    + "ends",
                2
            );

    internal static bool IsValid(string name) =>
        name is { Length: > 0 and <= 40 } and not (['-', ..] or [.., '-'])
        && name.All(c => c is (>= 'a' and <= 'z') or (>= '0' and <= '9') or '-');
}
