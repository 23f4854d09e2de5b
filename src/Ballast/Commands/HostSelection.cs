using System.CommandLine;
using System.Net;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Linux;

namespace Ballast.Commands;

/// <summary>The options that select and name the host that a command sets up.</summary>
internal sealed class HostSelection
{
    private readonly Option<string> _root = RootOption();

    private readonly Option<string?> _name = new("--node-name")
    {
        Description = "The node's name. Default: the machine's.",
        HelpName = "NAME",
    };

    private readonly Option<string?> _address = new("--apiserver-advertise-address")
    {
        Description = "The address that this host's servers listen on. Default: that of the default route.",
        HelpName = "ADDRESS",
    };

    private readonly Option<string[]> _ignored = IgnoredOption();

    private readonly RuntimeOption _runtime = new();

    private readonly Option<string?> _criSocket = new("--cri-socket")
    {
        Description = "Use the container runtime at this socket. Default: the host gets a containerd of its own.",
        HelpName = "unix:///PATH",
    };

    private readonly Option<string?> _archives = InstallPackagesCommand.ArchivesOption();

    public HostSelection(Command command)
    {
        foreach (var option in new Option[] { _root, _name, _address, _ignored, _runtime, _criSocket, _archives })
            command.Options.Add(option);
    }

    /// <summary>Every command on a host takes it.</summary>
    public static Option<string> RootOption() =>
        new("--root-dir")
        {
            Description = "The folder that holds the host's files; / on a real machine.",
            DefaultValueFactory = _ => "/",
            HelpName = "DIR",
        };

    public static Option<string[]> IgnoredOption() =>
        new("--ignore-preflight-errors")
        {
            Description = "Checks whose failure is only a warning; 'all' for all of them.",
            HelpName = "CHECKS",
            AllowMultipleArgumentsPerToken = false,
            DefaultValueFactory = _ => [],
        };

    /// <summary>The file's settings, overridden by the command line.</summary>
    public HostConfiguration Settings(ParseResult result, HostConfiguration file) =>
        file with
        {
            Name = HostConfiguration.NodeName(result.GetValue(_name) ?? file.Name),
            Runtime = _runtime.Of(result),
            CriSocket = result.GetValue(_criSocket) ?? file.CriSocket,
            Archives = result.GetValue(_archives),
            AdvertiseAddress =
                result.GetValue(_address) is not { } text ? file.AdvertiseAddress
                : IPAddress.TryParse(text, out var address) ? address
                : throw new ClusterException($"--apiserver-advertise-address {text} is not an address", 2),
            IgnorePreflightErrors =
            [
                .. file.IgnorePreflightErrors,
                .. result.GetValue(_ignored)!.SelectMany(c => c.Split(',', StringSplitOptions.RemoveEmptyEntries)),
            ],
        };

    public Host Host(ParseResult result, HostConfiguration settings)
    {
        var paths = new HostPaths(Path.GetFullPath(result.GetValue(_root)!));
        // As with kubeadm, 0.0.0.0 and :: ask for the default route's address of their family.
        var address =
            settings.AdvertiseAddress is { } given && !given.Equals(IPAddress.Any) && !given.Equals(IPAddress.IPv6Any)
                ? given
                : DefaultAddress.Find(settings.AdvertiseAddress?.AddressFamily, kept: HostIdentity.Address(paths))
                    ?? throw new ClusterException("this machine has no address that others can reach")
                    {
                        Hint = "name one: --apiserver-advertise-address ADDRESS",
                    };
        return new(settings.Name.Length > 0 ? settings.Name : Dns.GetHostName().ToLowerInvariant(), address, paths);
    }
}
