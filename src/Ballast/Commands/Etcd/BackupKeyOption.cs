using System.CommandLine;
using Ballast.Admin.Hosts;
using Ballast.Admin.Setup;

namespace Ballast.Commands.Etcd;

/// <summary>The operator's key.</summary>
internal sealed class BackupKeyOption
{
    public BackupKeyOption(Command command) => command.Options.Add(Option);

    public Option<string> Option { get; } =
        new("--key")
        {
            Description = "The file with the key that encrypts backups: 32 bytes in base64, mode 0600. Keep it apart from the backups.",
            HelpName = "FILE",
        };

    public string? Named(ParseResult result) => result.GetValue(Option);

    /// <summary>The named file, or else the control plane's; null if there is neither.</summary>
    public string? Of(ParseResult result, HostPaths? host) => Named(result) ?? (host is null ? null : new HostBackups(host).KeyFile);
}
