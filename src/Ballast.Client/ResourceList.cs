using System.Text.Json.Serialization;
using k8s.Models;

namespace Ballast.Client;

/// <summary>A list response, for any kind.</summary>
public sealed record ResourceList<T>
{
    [JsonPropertyName("metadata")]
    public V1ListMeta Metadata { get; set; } = new();

    [JsonPropertyName("items")]
    public IList<T> Items { get; set; } = [];
}
