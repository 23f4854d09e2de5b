using Ballast.Admin;

namespace Ballast.Backups.Targets;

/// <summary>One profile of a file in the format of the AWS tools.</summary>
/// <remarks>The SDK's reader needs a profile's name, and lines below a header. Files without either have always been accepted.</remarks>
internal sealed record S3Profile(string File, string Name, IReadOnlyDictionary<string, string> Values)
{
    private const string Default = "default";

    public string? this[string key] => Values.GetValueOrDefault(key) is { Length: > 0 } value ? value : null;

    /// <param name="name">Null for <c>[default]</c>, or the first one if that has no credentials.</param>
    /// <param name="orDefault">Takes the default if there is none of that name.</param>
    /// <exception cref="ClusterException">The file cannot be read, or has no such profile.</exception>
    public static S3Profile Read(string file, string? name, bool orDefault)
    {
        var profiles = Profiles(file);
        if (name is not null && !profiles.ContainsKey(name) && orDefault)
            name = null;
        if (name is not null && !profiles.ContainsKey(name))
            throw new ClusterException(
                $"{file} has no profile \"{name}\": it has {string.Join(", ", profiles.Keys.DefaultIfEmpty("none"))}"
            );
        name ??= profiles.GetValueOrDefault(Default)?.Keys.Any(IsCredential) == true ? Default : profiles.Keys.FirstOrDefault(Default);
        return new(file, name, profiles.GetValueOrDefault(name) ?? []);
    }

    /// <summary>The profile of those files that exist; the last one wins. Null if none has it.</summary>
    public static S3Profile? Merge(IReadOnlyList<string> files, string name)
    {
        var values = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var (key, value) in files.Where(Path.Exists).SelectMany(file => Profiles(file).GetValueOrDefault(name) ?? []))
            values[key] = value;
        return values.Count == 0 ? null : new(files[^1], name, values);
    }

    private static bool IsCredential(string key) =>
        key.ToLowerInvariant() is "aws_access_key_id" or "role_arn" or "credential_source" or "credential_process";

    private static OrderedDictionary<string, Dictionary<string, string>> Profiles(string file)
    {
        var profiles = new OrderedDictionary<string, Dictionary<string, string>>();
        var section = "";
        foreach (var line in Lines(file).Select(l => l.Trim()).Where(l => l.Length > 0 && l[0] is not ('#' or ';')))
        {
            if (line.StartsWith('['))
                section = NameIn(line[1..].Split(']')[0].Trim());
            else if (line.Split('=', 2) is [var key, var value])
            {
                profiles.TryAdd(section, new(StringComparer.OrdinalIgnoreCase));
                profiles[section][key.Trim()] = value.Trim();
            }
        }
        return profiles;

        static string NameIn(string header) => header.Split(' ', 2) is ["profile", var name] ? name.Trim() : header;
    }

    private static string[] Lines(string file)
    {
        try
        {
            return System.IO.File.ReadAllLines(file);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            throw new ClusterException($"the S3 credentials cannot be read: {unreadable.Message}");
        }
    }
}
