using Ballast.ComponentBase.Commands;

namespace Ballast.Kubelet.Containerd;

/// <summary>An image, and the nodes that have it.</summary>
public sealed record ImageOnNodes(string Image, IReadOnlyList<string> Nodes);

/// <summary>What several nodes answered about their images. One that is down does not keep the others from being served.</summary>
public sealed record NodeImages(IReadOnlyList<ImageOnNodes> Images, IReadOnlyList<(string Node, string Failure)> LeftOut)
{
    /// <param name="nodes">Each with its CRI socket.</param>
    /// <param name="ask">Loads, lists or removes, and returns the names of those images.</param>
    public static async Task<NodeImages> AskAsync(
        IEnumerable<(string Name, string Socket)> nodes,
        Func<ContainerdImages, Task<IReadOnlyList<string>>> ask
    )
    {
        return Of(await Task.WhenAll(nodes.Select(node => AnswerAsync(node.Name, new(node.Socket)))));

        async Task<(string Node, IReadOnlyList<string> Images, string? Failure)> AnswerAsync(string node, ContainerdImages images)
        {
            try
            {
                return (node, await ask(images), null);
            }
            catch (UsageException failed)
            {
                return (node, [], failed.Message);
            }
        }
    }

    public static NodeImages Of(IReadOnlyList<(string Node, IReadOnlyList<string> Images, string? Failure)> answers) =>
        new(
            [
                .. answers
                    .SelectMany(a => a.Images, (a, image) => (a.Node, Image: image))
                    .GroupBy(a => a.Image, a => a.Node, (image, nodes) => new ImageOnNodes(image, [.. nodes]))
                    .OrderBy(i => i.Image, StringComparer.Ordinal),
            ],
            [.. answers.Where(a => a.Failure is not null).Select(a => (a.Node, a.Failure!))]
        );
}
