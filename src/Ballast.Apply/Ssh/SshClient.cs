using System.Globalization;
using System.Text.RegularExpressions;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.ComponentBase.Processes;

namespace Ballast.Apply.Ssh;

/// <summary>The command lines of <c>ssh</c> for one host. They override only what would ask, linger or hang.</summary>
internal sealed partial class SshClient
{
    private static readonly string[] Fixed =
    [
        "BatchMode=yes",
        "LogLevel=ERROR",
        "RequestTTY=no",
        "RemoteCommand=none",
        "PermitLocalCommand=no",
        "ControlPersist=no",
        "ForwardAgent=no",
        "ForwardX11=no",
        "ClearAllForwardings=yes",
        "ServerAliveCountMax=3",
    ];

    private readonly string _host;
    private readonly List<string> _destination = [];
    private readonly List<string> _options = [.. Fixed];

    /// <exception cref="ClusterException">A setting could pass for an option of ssh, or names a file that is missing.</exception>
    private SshClient(SshSettings settings, SshOptions options)
    {
        _host = Checked("host", settings.Host, HostName());
        Add("-F", Existing(SshOptions.ConfigVariable, options.ConfigFile));
        Add("-i", Existing("ssh.identityFile", settings.IdentityFile));
        Add("-J", settings.JumpHost is { } jump ? Checked("jumpHost", jump, JumpHosts()) : null);
        Add("-p", settings.Port?.ToString(CultureInfo.InvariantCulture));
        Add("-l", settings.User is { } user ? Checked("user", user, UserName()) : null);
        _options.Add($"ServerAliveInterval={Seconds(options.KeepAlive)}");

        void Add(string flag, string? value) => _destination.AddRange(value is null ? [] : [flag, value]);
    }

    /// <summary>What a user types to get there.</summary>
    public string Command => ShellWords.Join(["ssh", .. _destination, _host]);

    /// <exception cref="ClusterException">There is no ssh, or it cannot read its configuration.</exception>
    public static async Task<SshClient> ForAsync(SshSettings settings, SshOptions options, CancellationToken cancel)
    {
        var client = new SshClient(settings, options);
        ProcessResult effective;
        try
        {
            effective = await client.Spec(["-G"]).RunAsync(cancel);
        }
        catch (ProcessException missing) when (!missing.TimedOut)
        {
            throw new ClusterException(missing.Message) { Hint = "install OpenSSH's client: ballast install-packages openssh-client" };
        }
        if (effective.ExitCode != 0)
            throw new ClusterException($"ssh refuses its settings for {client._host}: {effective.Error.ReplaceLineEndings(" ").Trim()}", 2);
        if (effective.Output.Contains("\nconnecttimeout none\n", StringComparison.Ordinal))
            client._options.Add($"ConnectTimeout={Seconds(options.ConnectTimeout)}");
        return client;
    }

    public ProcessSpec Spec(IEnumerable<string> flags, params string[] command) =>
        new("ssh", [.. _options.SelectMany(option => new[] { "-o", option }), .. flags, .. _destination, "--", _host, .. command])
        {
            // BatchMode does not reach the ssh that goes to a jump host. This answers its questions with no.
            Environment = variables => (variables["SSH_ASKPASS"], variables["SSH_ASKPASS_REQUIRE"]) = ("/bin/false", "force"),
        };

    private static string Seconds(TimeSpan time) => Math.Ceiling(time.TotalSeconds).ToString(CultureInfo.InvariantCulture);

    /// <summary>ssh puts these into shell commands: its own for a jump host, and the user's <c>ProxyCommand</c>.</summary>
    private static string Checked(string key, string value, Regex form) =>
        form.IsMatch(value) ? value : throw new ClusterException($"ssh.{key} \"{value}\" has characters that no such name has", 2);

    private static string? Existing(string setting, string? file)
    {
        if (file is ['~', '/', .. var below])
            file = Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), below);
        return file is null ? null
            : File.Exists(file) ? Path.GetFullPath(file)
            : throw new ClusterException($"{setting} names {file}, and there is no such file", 2);
    }

    [GeneratedRegex(@"\A[\w:][\w.:%+/-]*\z")]
    private static partial Regex HostName();

    [GeneratedRegex(@"\A\w[\w.@\\+-]*\z")]
    private static partial Regex UserName();

    [GeneratedRegex(@"\A(?!.*[,@/\[]-)[\w\[][\w.:@,/\[\]+-]*\z")]
    private static partial Regex JumpHosts();
}
