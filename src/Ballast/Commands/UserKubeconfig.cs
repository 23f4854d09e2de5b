using System.CommandLine;
using Ballast.Admin;
using Ballast.Admin.Pki;
using Ballast.Apply.Agent;
using Ballast.Apply.Revocations;
using Ballast.ComponentBase.Flags;
using Ballast.ComponentBase.Linux;

namespace Ballast.Commands;

/// <summary><c>ballast kubeconfig --user</c>.</summary>
internal sealed class UserKubeconfig
{
    /// <summary>X.509's limit for a common name and for an organization.</summary>
    private const int LongestName = 64;

    private readonly Option<string?> _user = new("--user")
    {
        Description = "Issue a certificate for this user, and print the path of its kubeconfig.",
        HelpName = "NAME",
    };
    private readonly Option<string[]> _groups = new("--group") { Description = "A group of the user. May be repeated.", HelpName = "NAME" };
    private readonly Option<string?> _ttl = new("--ttl")
    {
        Description = "How long the user's certificate is valid. Default: 24h.",
        HelpName = "DURATION",
    };

    public UserKubeconfig(Command command)
    {
        foreach (var option in new Option[] { _user, _groups, _ttl })
            command.Options.Add(option);
    }

    public bool IsWanted(ParseResult result) =>
        result.GetValue(_user) is not null
        || (
            result.GetValue(_groups) is [_, ..] || result.GetValue(_ttl) is not null
                ? throw new ClusterException("--group and --ttl need --user", 2)
                : false
        );

    /// <param name="folder">Gets the file.</param>
    public async Task<int> IssueAsync(HostAgents hosts, string folder, string flags, ParseResult result, CancellationToken cancel)
    {
        var user = result.GetValue(_user)!;
        var groups = result.GetValue(_groups) ?? [];
        var ttl = result.GetValue(_ttl) ?? "24h";
        if (
            groups
                .Append(user)
                .Any(name => name.Length is 0 or > LongestName || name != name.Trim() || name.Any(c => c == ',' || char.IsControl(c)))
        )
            throw new ClusterException(
                $"--user and --group each take one name of up to {LongestName} characters, without commas or outer spaces",
                2
            );
        if (
            !GoDuration.TryParse(ttl, out var lifetime)
            || lifetime < TimeSpan.FromSeconds(1)
            || lifetime.TotalDays > CertificateAuthority.CertificateDays
        )
            throw new ClusterException(
                $"--ttl takes a duration like 8h, of up to {24 * CertificateAuthority.CertificateDays}h, and not \"{ttl}\"",
                2
            );

        var issued = await hosts.IssueAsync(user, groups, lifetime, cancel);
        // With the serial, so that it replaces no file that somebody may need, also for a revocation.
        var name = string.Concat(user.Select(c => char.IsAsciiLetterOrDigit(c) ? c : '_'));
        var path = Path.Combine(folder, "users", $"{name}-{issued.Certificate.Serial}.conf");
        AtomicFile.Write(path, issued.Text, AtomicFile.Secret);
        Console.WriteLine(path);
        await Console.Error.WriteLineAsync(
            $"That file is valid until {issued.Certificate.NotAfter:u}, for all that its user and groups may do.\n"
                + $"To end it sooner: ballast certs revoke --serial {issued.Certificate.Serial}{flags}",
            CancellationToken.None
        );
        return 0;
    }
}
