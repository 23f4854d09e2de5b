using System.Text;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Yaml;
using Ballast.Laboratory.Rehearsals;

namespace Ballast.Laboratory.Tests.Rehearsals;

/// <summary>What a rehearsal reads of a cluster, written as YAML.</summary>
internal static class States
{
    /// <param name="resource">Its first word is also the prefix of the key.</param>
    public static StoredItem Item(string resource, string name, string yaml = "{}")
    {
        var document = YamlBody.Parse(yaml).Value!.AsObject();
        document.Name = name.Split('/')[^1];
        if (name.Split('/') is [var ns, _])
            document.Namespace = ns;
        document.Metadata.SetDefault("uid", name);
        var json = document.ToJsonString();
        // Equal content stands for an object that nobody has written.
        return new($"{resource.Split('.')[0]}/{name}", resource, name, json.GetHashCode(StringComparison.Ordinal))
        {
            Content = Encoding.UTF8.GetBytes(json),
        };
    }

    public static StoredState State(params StoredItem[] items) => new(1, items.ToDictionary(item => item.Key), new HashSet<string>());

    public static StoredState Serving(this StoredState state, params string[] kinds) => state with { Kinds = kinds.ToHashSet() };

    /// <summary>A line for each; it begins with <c>!</c> if it breaks.</summary>
    public static string Text(this IEnumerable<Finding> findings) =>
        string.Join('\n', findings.Select(finding => $"{(finding.Breaks ? "!" : "")}{finding.Name}: {finding.Detail}"));
}
