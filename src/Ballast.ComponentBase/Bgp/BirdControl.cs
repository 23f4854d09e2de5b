using System.Text.RegularExpressions;
using Ballast.ComponentBase.Processes;

namespace Ballast.ComponentBase.Bgp;

/// <summary>Talks to a BIRD through <c>birdc</c>. Each BGP protocol is expected to be named after its peer.</summary>
/// <param name="socket">Full path of its control socket.</param>
public sealed partial class BirdControl(string socket)
{
    /// <summary>The constant of its configuration that lists the addresses that it may export.</summary>
    public const string OwnAddresses = "OWN_ADDRESSES";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <exception cref="IOException">It does not answer.</exception>
    public async Task<IReadOnlyList<BgpSession>> SessionsAsync(CancellationToken cancel) =>
        SessionsIn(await AskAsync("show protocols", cancel));

    /// <summary>The addresses that it was given.</summary>
    /// <inheritdoc cref="SessionsAsync" path="/exception"/>
    public async Task<IReadOnlyList<string>> AddressesAsync(CancellationToken cancel) => AddressesIn(await AskAsync("show route", cancel));

    /// <summary>Those of them that it may not export.</summary>
    /// <inheritdoc cref="SessionsAsync" path="/exception"/>
    public async Task<IReadOnlyList<string>> FilteredAsync(CancellationToken cancel) =>
        AddressesIn(await AskAsync($"show route where net.ip !~ {OwnAddresses}", cancel));

    /// <summary>The peers whose BFD session is not up. Only for a BIRD that has BFD.</summary>
    /// <inheritdoc cref="SessionsAsync" path="/exception"/>
    public async Task<IReadOnlyList<string>> WithoutBfdAsync(CancellationToken cancel) =>
        [.. BfdNotUp().Matches(await AskAsync("show bfd sessions", cancel)).Select(session => session.Groups[1].Value)];

    /// <summary>Has it read its configuration again. The sessions that have not changed stay up.</summary>
    /// <exception cref="IOException">It does not answer, or refuses the file.</exception>
    public async Task ReloadAsync(CancellationToken cancel)
    {
        // Older versions exit with 0 whatever the answer is.
        var answer = await AskAsync("configure", cancel);
        if (!answer.Contains("\nReconfigur", StringComparison.Ordinal))
            throw new IOException($"BIRD refuses its configuration: {answer.Trim().Split('\n')[^1]}");
    }

    internal static BgpSession[] SessionsIn(string table) =>
        [
            .. from row in Protocol().Matches(table)
            let state = row.Groups["info"].Value.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            select new BgpSession(row.Groups["name"].Value, state.Length == 0 ? "Idle" : string.Join(' ', state)),
        ];

    private static string[] AddressesIn(string table) => [.. Route().Matches(table).Select(route => route.Groups[1].Value).Distinct()];

    /// <summary>From the socket's folder, because the path of a socket may have only about 100 characters.</summary>
    private async Task<string> AskAsync(string command, CancellationToken cancel)
    {
        var birdc = new ProcessSpec("birdc", "-s", Path.GetFileName(socket), command)
        {
            WorkingDirectory = Path.GetDirectoryName(socket)!,
            Timeout = Timeout,
        };
        var result = await birdc.RunAsync(cancel);
        return result.Failure is { } failure ? throw new IOException($"BIRD does not answer: {failure}") : result.Output;
    }

    /// <summary>The columns are Name, Proto, Table, State, Since and Info.</summary>
    [GeneratedRegex(@"^(?<name>\S+) +BGP +\S+ +\S+ +\S+(?<info>.*)$", RegexOptions.Multiline)]
    private static partial Regex Protocol();

    [GeneratedRegex(@"^([0-9a-f.:]+)/\d+ ", RegexOptions.Multiline)]
    private static partial Regex Route();

    /// <summary>The columns begin with IP address, Interface and State.</summary>
    [GeneratedRegex(@"^([0-9a-f.:]+) +\S+ +(Down|AdminDown|Init) ", RegexOptions.Multiline)]
    private static partial Regex BfdNotUp();
}
