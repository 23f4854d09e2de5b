using System.CommandLine;
using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.Kubelet.Containerd;

namespace Ballast.Commands;

/// <summary><c>ballast image load|list|remove</c>: the images that pods can run without a registry.</summary>
internal static class ImageCommand
{
    public static Command Create() =>
        new Command("image", "Load, list and remove images, on all nodes of a cluster or on this machine.")
        {
            Load(),
            List(),
            Remove(),
        }.WithExamples("ballast image load app.tar");

    private static Command Load()
    {
        var file = new Argument<string>("FILE") { Description = "The archive, plain or compressed with gzip; - for standard input." };
        var command = new Command("load", "Load the images of an archive, as `docker save` writes it.") { file }.WithExamples(
            "ballast image load app.tar"
        );
        var nodes = new Nodes(command);
        command.OnRun(
            async (result, cancel) =>
            {
                using var archive = await ArchiveFile.OpenAsync(result.GetValue(file)!, cancel);
                foreach (var (image, where) in await nodes.AskAsync(result, images => images.LoadAsync(archive, cancel)))
                {
                    Console.WriteLine($"{image} is loaded on {string.Join(", ", where)}.");
                    if (image.EndsWith(":latest", StringComparison.Ordinal))
                        Console.WriteLine("Pods pull the tag latest anyway, unless they say imagePullPolicy: IfNotPresent.");
                }
                return nodes.ExitCode;
            }
        );
        return command;
    }

    private static Command List()
    {
        var command = new Command("list", "List the images, and the nodes that have them.").WithExamples("ballast image list");
        var (nodes, output) = (new Nodes(command), new Output(command));
        command.OnRun(
            async (result, cancel) =>
            {
                var found = await nodes.AskAsync(result, images => images.ListAsync(cancel));
                output.Write(result, found, ("IMAGE", i => i.Image), ("NODES", i => string.Join(',', i.Nodes)));
                return nodes.ExitCode;
            }
        );
        return command;
    }

    private static Command Remove()
    {
        var name = new Argument<string>("IMAGE") { Description = "Its name, as a pod would spell it." };
        var command = new Command("remove", "Remove an image. Running containers are not affected.") { name }.WithExamples(
            "ballast image remove app:1"
        );
        var nodes = new Nodes(command);
        command.OnRun(
            async (result, cancel) =>
            {
                if (await nodes.AskAsync(result, images => images.RemoveAsync(result.GetValue(name)!, cancel)) is not [var (image, where)])
                    throw new ClusterException($"there is no image {result.GetValue(name)}") { Hint = "ballast image list" };
                Console.WriteLine($"{image} is removed from {string.Join(", ", where)}.");
                return nodes.ExitCode;
            }
        );
        return command;
    }

    /// <summary>The selected nodes that run containers.</summary>
    private sealed class Nodes(Command command)
    {
        private readonly HostSetSelection _selection = new(command);

        /// <summary>1 if a node was left out.</summary>
        public int ExitCode { get; private set; }

        public async Task<IReadOnlyList<ImageOnNodes>> AskAsync(ParseResult result, Func<ContainerdImages, Task<IReadOnlyList<string>>> ask)
        {
            var hosts = _selection.Of(result).Hosts.Select(h => h.Host).Where(h => KubeletDaemon.RunsContainers(h.Paths)).ToList();
            if (hosts.Count == 0)
                throw new ClusterException("pods are hollow here, and use no images")
                {
                    Hint = "create a cluster with --runtime containerd",
                };
            var (images, leftOut) = await NodeImages.AskAsync(hosts.Select(h => (h.Name, KubeletDaemon.CriSocket(h.Paths)!)), ask);
            if (leftOut.Count == hosts.Count)
                throw new ClusterException(leftOut[0].Failure);
            foreach (var (node, failure) in leftOut)
                await Console.Error.WriteLineAsync($"{node} was left out: {failure}");
            ExitCode = leftOut.Count > 0 ? 1 : 0;
            return images;
        }
    }
}
