using System.Text.RegularExpressions;
using Ballast.ComponentBase.Configuration;

namespace Ballast.Admin.Configuration;

/// <summary>A URL that may hold a token, so no message repeats it. It is given in place as <c>KEY</c>, or as <c>KEYFile</c>.</summary>
public sealed partial class SecretUrl
{
    private const string Expected = "should be one URL that begins with https:// or http://";

    private readonly string? _text;
    private readonly string? _file;

    private SecretUrl(string? text, string? file) => (_text, _file) = (text, file);

    /// <exception cref="ClusterException">Its file holds no URL.</exception>
    /// <exception cref="IOException">Its file cannot be read.</exception>
    public string Read() =>
        _text ?? (File.ReadAllText(_file!).Trim() is var url && IsValid(url) ? url : throw new ClusterException($"{_file} {Expected}", 2));

    /// <summary>The field's text. It is refused unless it is a URL.</summary>
    public static string? In(ConfigurationField field)
    {
        if (field.Text() is { } text && !IsValid(text))
            field.Refuse(Expected);
        return field.Text();
    }

    internal static SecretUrl? From(ConfigurationField parent, string key, string folder)
    {
        var text = In(parent[key]);
        var file = parent[key + "File"].LocalPath(folder);
        if (text is not null && file is not null)
            parent[key + "File"].Refuse($"cannot be combined with {key}: remove one of the two");
        return (text ?? file) is null ? null : new(text, file);
    }

    private static bool IsValid(string text) => Strict().IsMatch(text) && Uri.TryCreate(text, UriKind.Absolute, out _);

    /// <summary><see cref="Uri"/> mends what Go refuses, and braces would be taken for a template.</summary>
    [GeneratedRegex(@"^https?://([^\s\p{C}%{}\\""]|%[0-9a-f]{2})+\z", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture)]
    private static partial Regex Strict();
}
