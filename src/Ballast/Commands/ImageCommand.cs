using System.CommandLine;
using Ballast.Kubelet.Containerd;

namespace Ballast.Commands;

/// <summary><c>ballast image load|list|remove</c>: the images that pods of this machine can run without a registry.</summary>
internal static class ImageCommand
{
    public static Command Create()
    {
        var command = new Command("image", "Load, list and remove the images of a containerd on this machine.").WithExamples(
            "ballast image load app.tar"
        );
        command.Subcommands.Add(Load());
        command.Subcommands.Add(List());
        command.Subcommands.Add(Remove());
        return command;
    }

    private static Command Load()
    {
        var command = new Command("load", "Load the images of an archive, as `docker save` writes it.").WithExamples(
            "ballast image load app.tar"
        );
        var file = new Argument<string>("FILE") { Description = "The archive." };
        var address = Address();
        command.Add(file);
        command.Add(address);
        command.OnRun(
            async (result, cancel) =>
            {
                foreach (var image in await new ContainerdImages(result.GetValue(address)!).LoadAsync(result.GetValue(file)!, cancel))
                    Console.WriteLine($"{image} is loaded.");
                return 0;
            }
        );
        return command;
    }

    private static Command List()
    {
        var command = new Command("list", "Print the names of all images.").WithExamples("ballast image list");
        var address = Address();
        command.Add(address);
        command.OnRun(
            async (result, cancel) =>
            {
                foreach (var image in await new ContainerdImages(result.GetValue(address)!).ListAsync(cancel))
                    Console.WriteLine(image);
                return 0;
            }
        );
        return command;
    }

    private static Command Remove()
    {
        var command = new Command("remove", "Remove an image. Running containers are not affected.").WithExamples(
            "ballast image remove docker.io/library/app:1"
        );
        var image = new Argument<string>("IMAGE") { Description = "Its full name, as `ballast image list` prints it." };
        var address = Address();
        command.Add(image);
        command.Add(address);
        command.OnRun(
            async (result, cancel) =>
            {
                await new ContainerdImages(result.GetValue(address)!).RemoveAsync(result.GetValue(image)!, cancel);
                Console.WriteLine($"{result.GetValue(image)} is removed.");
                return 0;
            }
        );
        return command;
    }

    private static Option<string> Address() =>
        new("--address") { Description = "The path of containerd's socket.", DefaultValueFactory = _ => "/run/containerd/containerd.sock" };
}
