using Ballast.Admin;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Selectors;

namespace Ballast.Backups.History;

/// <summary>Objects as kubectl's arguments name them.</summary>
/// <param name="Names">Empty for all types.</param>
/// <param name="Namespace">Null if none was given.</param>
public sealed record ObjectSelection(IReadOnlyList<ObjectName> Names, string? Namespace, LabelSelector Labels)
{
    /// <param name="arguments"><c>TYPE/NAME…</c>, <c>TYPE NAME…</c>, or <c>TYPE,TYPE</c>.</param>
    /// <exception cref="ClusterException">One is malformed.</exception>
    public static ObjectSelection Parse(string[] arguments, string? ns = null, string? labels = null)
    {
        // A shell variable that is not set must not select everything.
        if (ns is "" || labels?.Trim() is "")
            throw new ClusterException($"{(ns is "" ? "--namespace" : "--selector")} is empty", 2);
        var named =
            arguments is [var types, .. var names] && !types.Contains('/', StringComparison.Ordinal)
                ? types.Split(',').SelectMany(type => names.Select(name => $"{type}/{name}").DefaultIfEmpty(type))
                : arguments;
        try
        {
            return new([.. named.Select(ObjectName.Parse)], ns, LabelSelector.Parse(labels));
        }
        catch (Exception malformed) when (malformed is FormatException or StatusException)
        {
            throw new ClusterException($"--selector: {malformed.Message}", 2);
        }
    }
}

/// <param name="Type">A kind, a plural or a short name, in lower case.</param>
/// <param name="Group">Null for any.</param>
/// <param name="Name">Null for all.</param>
public sealed record ObjectName(string Type, string? Group, string? Name)
{
    internal static ObjectName Parse(string text) =>
        text.Split('/') is ([[_, ..]] or [[_, ..], [_, ..]]) and var parts && parts[0].ToLowerInvariant().Split('.', 2) is var type
            ? new(type[0], type.ElementAtOrDefault(1), parts.ElementAtOrDefault(1))
            : throw new ClusterException($"\"{text}\" is not TYPE or TYPE/NAME, like deployment/web", 2);

    public override string ToString() => Type + (Group is null ? "" : $".{Group}") + (Name is null ? "" : $"/{Name}");
}
