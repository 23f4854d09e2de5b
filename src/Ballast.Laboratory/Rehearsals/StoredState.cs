using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Serialization;
using Ballast.Client;

namespace Ballast.Laboratory.Rehearsals;

/// <summary>An object in etcd, as the API server's <c>/debug/stored</c> describes it.</summary>
/// <remarks>Ordinary lists would stop at the first unreadable value, omit kinds that are no longer served, and need webhooks.</remarks>
/// <param name="Key">Below the store's prefix.</param>
/// <param name="Resource"><c>deployments.apps</c>.</param>
/// <param name="Name"><c>shop/web</c>.</param>
internal sealed record StoredItem(string Key, string Resource, string Name, long Revision)
{
    public bool IsServed { get; init; } = true;

    /// <summary>JSON; null if it is <see cref="Unreadable"/>.</summary>
    public byte[]? Content { get; init; }

    /// <summary>Why.</summary>
    public string? Unreadable { get; init; }

    /// <summary>By field: what refuses an update that changes nothing.</summary>
    public Dictionary<string, string>? UpdateErrors { get; init; }

    /// <summary>By field: what refuses it as a new object. Some always do, for what the server itself has added.</summary>
    public Dictionary<string, string>? CreateErrors { get; init; }

    /// <summary>The reference to the owner that controls it; null if none does.</summary>
    [JsonIgnore]
    public JsonObject? Controller =>
        (ToDocument().Metadata["ownerReferences"] as JsonArray ?? [])
            .OfType<JsonObject>()
            .FirstOrDefault(o => o.BoolAt("controller") == true);

    public JsonObject ToDocument() => JsonNode.Parse(Content, null, JsonText.Stored)!.AsObject();

    public T As<T>() => JsonCodec.Api.Deserialize<T>(new MemoryStream(Content!))!;
}

/// <summary>All objects of a cluster at one revision, but its events.</summary>
/// <param name="Items">By key.</param>
/// <param name="Kinds">Those that are served, like <c>apps/v1 Deployment</c>.</param>
internal sealed record StoredState(long Revision, IReadOnlyDictionary<string, StoredItem> Items, IReadOnlySet<string> Kinds)
{
    public IEnumerable<StoredItem> Readable => Items.Values.Where(item => item.Content is not null);

    public IEnumerable<StoredItem> Of(string resource) => Readable.Where(item => item.Resource == resource);

    public StoredItem? Find(string key) => Items.GetValueOrDefault(key) is { Content: not null } found ? found : null;

    public static Task<StoredState> ReadAsync(ApiClient api, long revision, CancellationToken cancel) =>
        new StoredState(0, new Dictionary<string, StoredItem>(), new HashSet<string>()).ReadAsync(api, revision, false, cancel);

    /// <summary>The newest state. It shares the content of the objects that have not changed.</summary>
    public Task<StoredState> ReadAgainAsync(ApiClient api, bool validates, CancellationToken cancel) =>
        ReadAsync(api, revision: 0, validates, cancel);

    private async Task<StoredState> ReadAsync(ApiClient api, long revision, bool validates, CancellationToken cancel)
    {
        var items = new Dictionary<string, StoredItem>();
        var kinds = new HashSet<string>();
        var path = $"debug/stored?since={Revision}&validate={(validates ? "true" : "false")}";
        for (var from = ""; from is not null; )
        {
            var page = await api.GetAsync<Page>($"{path}&revision={revision}{from}", cancel);
            kinds.UnionWith(page.Kinds);
            foreach (var item in page.Items)
                items[item.Key] = item.Revision > Revision ? item : item with { Content = Find(item.Key)?.Content };
            revision = page.Revision;
            from = page.Next is null ? null : $"&from={Uri.EscapeDataString(page.Next)}";
        }
        return new(revision, items, kinds);
    }

    internal sealed record Page(long Revision, string? Next, IReadOnlyList<string> Kinds, IReadOnlyList<StoredItem> Items);
}
