using System.Diagnostics;
using Ballast.Apply.Ssh;
using Ballast.ComponentBase.Processes;
using Ballast.Testing;

namespace Ballast.Apply.Tests.Ssh;

/// <summary>
/// A real sshd on loopback, with a real sudo. It has its own <c>/etc</c>, <c>/var/lib</c> and <c>/usr/local/bin</c>; all other files are
/// this machine's. Every login shows a banner, and the users' shells chatter.
/// </summary>
public sealed class TestSshd : IAsyncLifetime
{
    private const string Start = """
        cd "$1"
        chmod 755 .
        mkdir home
        for key in host other user; do ssh-keygen -q -t ed25519 -N '' -C '' -f $key; done
        echo 'Authorized use only. Permission denied to others.' >banner
        printf 'printf "welcome, with no newline"; echo sudo: is watched >&2; umask 077; trap "echo bye" EXIT\n' >home/.bashrc
        printf 'echo welcome\n' >home/.cshrc
        cat >passwd <<END
        root:*:0:0::$1/home:/bin/sh
        sshd:*:990:65534::/run/sshd:/usr/sbin/nologin
        ops:*:2001:65534::$1/home:/bin/bash
        csh:*:2002:65534::$1/home:/usr/bin/tcsh
        asked:*:2003:65534::$1/home:/bin/sh
        seated:*:2005:65534::$1/home:/bin/sh
        barred:*:2004:65534::$1/home:/usr/sbin/nologin
        END
        cat >sudoers <<END
        Defaults !fqdn, !pam_acct_mgmt, !pam_session, !pam_setcred, !syslog, use_pty, logfile=$1/sudo.log, loglinelen=0
        Defaults secure_path=/usr/sbin:/usr/bin
        Defaults:seated requiretty
        ops, csh, seated ALL=(ALL) NOPASSWD: ALL
        asked ALL=(ALL) ALL
        END
        chmod 440 sudoers
        sed 's/:.*/:*:::::::/' passwd >shadow
        mount -t tmpfs -o mode=755 run /run
        mkdir /run/sshd /run/etc /run/etc.work
        mount -t overlay -o lowerdir=/etc,upperdir=/run/etc,workdir=/run/etc.work etc /etc
        for file in passwd shadow sudoers; do mount --bind $file /etc/$file; done
        mkdir -p /etc/kubernetes
        for own in /etc/kubernetes /var/lib /usr/local/bin; do mount -t tmpfs -o mode=755 own $own; done
        exec /usr/sbin/sshd -D -E "$1/sshd.log" -f /dev/null -h "$1/host" -o ListenAddress=127.0.0.1:$2 -o PidFile=none -o StrictModes=no \
          -o AuthorizedKeysFile="$1/user.pub" -o PasswordAuthentication=no -o KbdInteractiveAuthentication=no -o Banner="$1/banner" \
          -o KexAlgorithms=curve25519-sha256 -o MaxStartups=100
        """;

    private Process? _sshd;

    public string Folder { get; } = Directory.CreateTempSubdirectory("ballast-sshd-").FullName;

    public int Port { get; } = TestPort.Reserve();

    public string HostKey => File.ReadAllText(Path.Combine(Folder, "host.pub")).Trim();

    /// <summary>A key that is neither the host's nor authorized.</summary>
    public string OtherKey => File.ReadAllText(Path.Combine(Folder, "other.pub")).Trim();

    public string SudoLog => File.ReadAllText(Path.Combine(Folder, "sudo.log"));

    /// <summary>Writes a user's configuration into a folder, so that nothing of this machine's user is read.</summary>
    /// <param name="folder">Where it goes.</param>
    /// <param name="config">Its first lines.</param>
    /// <param name="known">The content of known_hosts; null for this sshd's key under every name.</param>
    public SshOptions Options(string folder, string config = "", string? known = null)
    {
        File.WriteAllText($"{folder}/known_hosts", known ?? $"* {HostKey}");
        File.WriteAllText(
            $"{folder}/config",
            $"""
            {config}
            IdentityFile {Folder}/user
            IdentityAgent none
            UserKnownHostsFile {folder}/known_hosts
            GlobalKnownHostsFile /dev/null
            """
        );
        return new() { ConfigFile = $"{folder}/config" };
    }

    public async ValueTask InitializeAsync()
    {
        _sshd = new ProcessSpec("unshare", "--mount", "sh", "-ec", Start, "sh", Folder, $"{Port}").Start();
        var log = Path.Combine(Folder, "sshd.log");
        await Eventually.TrueAsync(
            () => _sshd.HasExited || (File.Exists(log) && File.ReadAllText(log).Contains("Server listening", StringComparison.Ordinal)),
            "sshd listens"
        );
        if (_sshd.HasExited)
            Assert.Fail(
                $"sshd does not start: {await _sshd.StandardError.ReadToEndAsync()}{(File.Exists(log) ? File.ReadAllText(log) : "")}"
            );
    }

    public async ValueTask DisposeAsync()
    {
        _sshd!.Kill(entireProcessTree: true);
        await _sshd.WaitForExitAsync();
        _sshd.Dispose();
        Directory.Delete(Folder, recursive: true);
    }
}
