namespace Ballast.Apply.Ssh;

/// <summary>Turns what ssh and sudo have said into a sentence that says what to do.</summary>
/// <param name="host">The host's name.</param>
/// <param name="ssh">The command with which a user logs in there.</param>
internal sealed class SshDiagnosis(string host, string ssh)
{
    private static readonly string[] SignsOfUnreachableHost =
    [
        "ssh: connect to host",
        "ssh: Could not resolve",
        "Connection timed out",
        "Connection closed",
        "Connection reset",
        "kex_exchange_identification",
        "closed by remote host",
        "Broken pipe",
    ];

    public SshException Of(SessionEnd end)
    {
        var lines = end.Noise.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (end.HasBegun)
            return new(SshFailure.Unreachable, $"the connection to {host} was lost while a command ran there");
        if (
            With("REMOTE HOST IDENTIFICATION HAS CHANGED", "REVOKED HOST KEY") is not null
            && With("Host key verification failed") is not null
        )
            return new(
                SshFailure.HostKey,
                $"the host key of {host}, or of a jump host on the way, has changed. If the machine was reinstalled, remove the old key "
                    + $"({With("ssh-keygen -f") ?? "ssh-keygen -R HOST"}), then compare and accept the new one: {ssh}"
            );
        if (With("Host key verification failed") is not null)
            return new(
                SshFailure.HostKey,
                $"the host key of {host}, or of a jump host on the way, is not in known_hosts. Compare its fingerprint and accept it: {ssh}"
            );
        if (With("Permission denied (", "Too many authentication failures") is { } refusal)
            return new(
                SshFailure.Login,
                $"{host} accepts none of your keys ({refusal}). Ballast asks for no password or passphrase: add the key to your agent "
                    + "with ssh-add, or check ssh.user and ssh.identityFile"
            );
        if (With("administratively prohibited") is { } prohibited)
            return new(SshFailure.Login, $"the jump host does not forward to {host} ({prohibited}): allow it with AllowTcpForwarding");
        if (lines.Length == 0 || With(SignsOfUnreachableHost) is not null)
            return NoAnswer(With("open failed") ?? With(SignsOfUnreachableHost) ?? "the connection was closed");
        return With("sudo:") is { } sudo
            ? NoRoot(sudo)
            : new(SshFailure.Login, $"{host} runs no command ({lines[^1]}). This has to work first: {ssh} true");

        string? With(params string[] texts) => lines.FirstOrDefault(line => texts.Any(t => line.Contains(t, StringComparison.Ordinal)));
    }

    public SshException NoAnswer(string why) => new(SshFailure.Unreachable, $"{host} does not answer over SSH ({why})");

    /// <param name="reason">What sudo said.</param>
    public SshException NoRoot(string reason) =>
        new(
            SshFailure.Sudo,
            $"the SSH user cannot become root on {host} ({reason}). {SudoRemedy(reason)} in /etc/sudoers.d, or set ssh.user to root"
        );

    private static string SudoRemedy(string reason) =>
        reason.Contains("must have a tty", StringComparison.Ordinal)
            ? "Ballast runs commands without a terminal: allow that with \"Defaults:USER !requiretty\""
            : "Ballast asks for no password: install sudo and allow it with \"USER ALL=(ALL) NOPASSWD: ALL\"";
}
