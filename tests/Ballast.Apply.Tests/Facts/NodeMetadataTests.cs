using Ballast.Apply.Facts;

namespace Ballast.Apply.Tests.Facts;

public sealed class NodeMetadataTests
{
    [Theory]
    [InlineData("a=1", "", "a=2 b=1", "a=2 b=1")]
    [InlineData("a=1 mine=1", "mine=1", "", "mine-")]
    [InlineData("gpu=1:NoSchedule theirs=1:NoExecute", "gpu=1:NoSchedule", "gpu=2:NoSchedule", "gpu=2:NoSchedule")]
    [InlineData("gpu=1:NoSchedule theirs=1:NoExecute", "gpu=1:NoSchedule", "gpu=1:NoExecute", "gpu=1:NoExecute gpu:NoSchedule-")]
    [InlineData("a=1 gpu=1:NoSchedule", "a=1 gpu=1:NoSchedule", "a=1 gpu=1:NoSchedule", "")]
    public void Only_what_the_file_has_or_had_is_changed(string node, string before, string wanted, string changes) =>
        Assert.Equal(changes, string.Join(' ', Of(node).ChangesTo(Of(node).With(Of(wanted), Of(before)))));

    private static NodeMetadata Of(string text)
    {
        var items = text.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(item => item.Split('=', ':')).ToList();
        return new(
            items.Where(item => item.Length == 2).ToDictionary(item => item[0], item => item[1]),
            [.. items.Where(item => item.Length == 3).Select(item => new NodeTaint(item[0], item[1], item[2]))]
        );
    }
}
