using System.Text;
using System.Text.Json;

namespace Ballast.Client.Tests.Informers;

public sealed class ListStreamTests
{
    [Theory]
    [InlineData("""{"kind":"List","metadata":{"resourceVersion":"7"},"items":[ITEMS]}""")]
    [InlineData("""{ "items" : [ ITEMS ] , "other" : {"items":[1]}, "metadata" : {"resourceVersion":"7"} } """)]
    public async Task Items_are_whole_wherever_a_buffer_ends(string list)
    {
        foreach (var padding in Enumerable.Range(850, 200).Append(300_000))
        {
            string[] items = [$$"""{"a":"{{new string('x', padding)}}"}""", """{"items":[{"metadata":"]}"}]}""", "null", "{}"];
            var read = await ReadAsync(list.Replace("ITEMS", string.Join(',', items), StringComparison.Ordinal));
            Assert.Equal(items, read.Items);
            Assert.Equal("7", read.Metadata.ResourceVersion);
        }
    }

    [Fact]
    public async Task A_list_may_have_null_for_no_items() => Assert.Empty((await ReadAsync("""{"metadata":{},"items":null}""")).Items);

    /// <summary>An informer would take the objects that it did not get for deleted.</summary>
    [Fact]
    public async Task A_list_that_is_cut_short_is_refused()
    {
        var list = $$"""{"metadata":{},"items":[{"a":"{{new string('x', 990)}}"},{"b":1},{}]}""";
        for (var length = 0; length < list.Length; length++)
            await Assert.ThrowsAnyAsync<JsonException>(() => ReadAsync(list[..length]));
    }

    [Fact]
    public async Task A_long_list_is_never_held_whole()
    {
        var largest = 0;
        using var body = new MemoryStream(
            Encoding.UTF8.GetBytes($$"""{"metadata":{},"items":[{{string.Join(',', Enumerable.Repeat("""{"a":"bcd"}""", 100_000))}}]}""")
        );
        var list = await new ListStream<int>(json => largest = Math.Max(largest, json.Array!.Length)).ReadAsync(body, Cancel);
        Assert.Equal((100_000, 64 * 1024), (list.Items.Count, largest));
    }

    [Fact]
    public async Task A_slow_reader_fetches_the_rest_before_it_decodes_on()
    {
        var decoded = 0;
        using var body = new MemoryStream(
            Encoding.UTF8.GetBytes($$"""{"metadata":{},"items":[{{string.Join(',', Enumerable.Range(0, 100_000))}}]}""")
        );
        var stream = new ListStream<(int Number, bool IsFetched)>(
            json =>
            {
                decoded++;
                return (JsonSerializer.Deserialize<int>(json.AsSpan()), body.Position == body.Length);
            },
            isLate: () => decoded > 0
        );

        var items = (await stream.ReadAsync(body, Cancel)).Items;

        Assert.Equal(Enumerable.Range(0, 100_000), items.Select(item => item.Number));
        Assert.InRange(items.Count(item => !item.IsFetched), 1, 1000);
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private static async Task<ResourceList<string>> ReadAsync(string json)
    {
        using var body = new MemoryStream(Encoding.UTF8.GetBytes(json));
        return await new ListStream<string>(item => Encoding.UTF8.GetString(item)).ReadAsync(body, Cancel);
    }
}
