using System.Text;

namespace Ballast.Proxy.Kernel;

/// <summary>Our chain in one iptables, and the jump to it from <c>FORWARD</c>. Methods throw <see cref="KernelException"/>.</summary>
internal sealed class ForwardChain(IPFamily family, bool isLegacy, NetworkTools tools)
{
    private const string Name = "BALLAST-FORWARD";
    private const string Comment = "ballast-pod-traffic";
    private const string Ours = $" -m comment --comment {Comment} -j ";

    private static readonly byte[] CommentBytes = Encoding.ASCII.GetBytes(Comment);

    /// <param name="Drops">The policy of <c>FORWARD</c> is <c>DROP</c>.</param>
    /// <param name="Rules">How many are ours, with the jump.</param>
    /// <param name="IsLast">The last rule of <c>FORWARD</c> is ours, and no other there.</param>
    public readonly record struct State(bool Drops, int Rules, bool IsLast);

    public string Program { get; } = $"{family}tables-{(isLegacy ? "legacy" : "nft")}";

    /// <summary>A machine can have rules in both backends at once.</summary>
    public static ForwardChain[] Of(IPFamily family, NetworkTools tools) => [new(family, false, tools), new(family, true, tools)];

    /// <summary>Changes whenever the rules may have; null if the kernel does not tell.</summary>
    public uint? Generation() => isLegacy ? null : tools.Ruleset.Generation();

    /// <summary>Starts no program.</summary>
    public State Read()
    {
        if (isLegacy)
            return tools.Inside(() => LegacyFilterTable.Read(family)) is { } table
                ? new(table.DropsForwarded, table.Count(CommentBytes), EndsWithOurs(table.ForwardRules()))
                : default;
        var forward = RulesOf("FORWARD");
        var own = RulesOf(Name);
        return new(tools.Ruleset.HasPolicyDrop(family, "filter", "FORWARD"), forward.Concat(own).Count(IsOurs), EndsWithOurs(forward));

        List<byte[]> RulesOf(string chain) => tools.Ruleset.RulesOf(family, "filter", chain).ConvertAll(rule => rule.Body);
    }

    /// <summary>What our rules accept now. Those of 0.8.0 are in <c>FORWARD</c> itself.</summary>
    public async Task<List<string>> MatchesAsync(CancellationToken cancel) =>
        [
            .. from rule in await ListAsync(cancel)
            where rule.EndsWith("ACCEPT", StringComparison.Ordinal)
            select rule.Split(Ours)[0].Split(' ', 3)[2],
        ];

    /// <summary>Accepts these and nothing else, behind all other rules, in one transaction. Without any, nothing of ours is left.</summary>
    public async Task ReplaceAsync(IReadOnlyList<string> matches, CancellationToken cancel)
    {
        var present = (await ListAsync(cancel)).Where(rule => rule.StartsWith("-A FORWARD ", StringComparison.Ordinal));
        string[] script =
        [
            "*filter",
            $":{Name} - [0:0]",
            .. present.Select(rule => "-D" + rule["-A".Length..]),
            .. matches.Select(match => $"-A {Name} {match}{Ours}ACCEPT"),
            matches.Count > 0 ? $"-A FORWARD{Ours}{Name}" : $"-X {Name}",
            "COMMIT",
        ];
        await tools.RunAsync([$"{Program}-restore", "--wait", "5", "--noflush"], cancel, $"{string.Join('\n', script)}\n");
    }

    private async Task<IEnumerable<string>> ListAsync(CancellationToken cancel) =>
        (await tools.RunAsync([Program, "--wait", "5", "-S"], cancel))
            .Split('\n')
            .Where(rule => rule.Contains(Ours, StringComparison.Ordinal));

    private static bool IsOurs(byte[] rule) => rule.AsSpan().IndexOf(CommentBytes) >= 0;

    private static bool EndsWithOurs(List<byte[]> rules) => rules.Count > 0 && rules.FindIndex(IsOurs) == rules.Count - 1;
}
