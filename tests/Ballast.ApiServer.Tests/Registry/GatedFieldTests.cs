using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Tests.Registry;

public sealed class GatedFieldTests
{
    private static readonly GatedField Mode = new(["spec", "volumes", "*", "emptyDir", "mode"]);

    [Theory]
    [InlineData("""{"spec":{"volumes":[{},{"emptyDir":{"mode":1}}]}}""", true)]
    [InlineData("""{"spec":{"volumes":[{"emptyDir":{"m\u006fde":1}}]}}""", true)]
    [InlineData("""{"spec":{"volumes":[{"emptyDir":{},"secret":{"mode":1}}]}}""", false)]
    [InlineData("""{"spec":{"volumes":[{"emptyDir":{"medium":"mode"}}]}}""", false)]
    public void A_use_is_found_in_text_that_nothing_has_opened(string json, bool isUsed) =>
        Assert.Equal(isUsed, Mode.IsUsedIn(JsonNode.Parse(json)));

    [Fact]
    public void A_part_without_the_name_stays_unopened()
    {
        var pod = JsonNode.Parse("""{"metadata":{"name":"mode"},"spec":{"volumes":[{"emptyDir":{}}]}}""")!;
        Assert.False(Mode.IsUsedIn(pod));
        Assert.True(Unopened.TryGet(pod["spec"], out _));
    }
}
