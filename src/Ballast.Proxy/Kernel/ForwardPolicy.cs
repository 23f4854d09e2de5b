using System.Net;
using System.Text;

namespace Ballast.Proxy.Kernel;

/// <summary>
/// Lets the pods' traffic through iptables' chain <c>FORWARD</c> while its policy is <c>DROP</c>, as Docker and ufw set it. Accepting a
/// packet in a table of our own would not help: every table must accept it.
/// </summary>
/// <remarks>The rules go at the end, so they come before the policy only. What the administrator's own rules drop stays dropped.</remarks>
internal sealed class ForwardPolicy(IPNetwork pods, int masqueradeBit, ForwardPolicy.Backend backend, NetworkTools tools, Repairs repairs)
{
    private const string Comment = "ballast-pod-traffic";

    private static readonly byte[] CommentBytes = Encoding.ASCII.GetBytes(Comment);

    private readonly IPFamily _family = IPFamily.Of(pods.BaseAddress);
    private uint? _soundGeneration;
    private bool _hasCompared;

    /// <summary>A machine can have rules in both at once.</summary>
    public enum Backend
    {
        Nft,
        Legacy,
    }

    private string[] Matches =>
        [
            $"-s {pods}",
            $"-d {pods}",
            // A Service's endpoint need not be a pod. Only the first packet has the mark, and a connection is confirmed once that passed.
            $"-m mark --mark 0x{1u << masqueradeBit:x}/0x{1u << masqueradeBit:x}",
            "-m conntrack --ctstate DNAT --ctstatus CONFIRMED",
        ];

    public Task RunAsync(CancellationToken cancel) => repairs.WatchAsync($"the rules of {Program(_family, backend)}", LookAsync, cancel);

    /// <summary>Removes the rules, wherever there are any.</summary>
    /// <exception cref="KernelException">The kernel refuses.</exception>
    public static async Task RemoveAsync(NetworkTools tools, CancellationToken cancel)
    {
        foreach (var (family, backend) in IPFamily.Both.SelectMany(_ => Enum.GetValues<Backend>(), (family, backend) => (family, backend)))
        {
            if (Read(family, backend, tools).Ours == 0)
                continue;
            var listed = await RunAsync(tools, Program(family, backend), "-S FORWARD", cancel);
            foreach (var rule in listed.Split('\n').Where(line => line.Contains(Comment, StringComparison.Ordinal)))
                await RunAsync(tools, Program(family, backend), "-D" + rule["-A".Length..], cancel);
        }
    }

    private async Task LookAsync(CancellationToken cancel)
    {
        var generation = backend == Backend.Nft ? tools.Ruleset.Generation() : (uint?)null;
        if (generation is not null && generation == _soundGeneration)
            return;
        // Rules that were there before this process may be for another range.
        if (Read(_family, backend, tools) is (Drops: true, var ours) && (ours < Matches.Length || !_hasCompared))
        {
            await AppendAsync(cancel);
            _hasCompared = true;
        }
        _soundGeneration = generation;
    }

    private async Task AppendAsync(CancellationToken cancel)
    {
        var (program, hasAdded) = (Program(_family, backend), false);
        foreach (var rule in Matches.Select(match => $"FORWARD {match} -m comment --comment {Comment} -j ACCEPT"))
        {
            try
            {
                await RunAsync(tools, program, $"-C {rule}", cancel);
            }
            catch (KernelException)
            {
                // It is missing. Any other trouble shows here again.
                await RunAsync(tools, program, $"-A {rule}", cancel);
                hasAdded = true;
            }
        }
        if (hasAdded)
            repairs.Report("iptables", $"The policy of FORWARD is DROP in {program}: appended rules that accept the traffic of {pods}");
    }

    private static (bool Drops, int Ours) Read(IPFamily family, Backend backend, NetworkTools tools)
    {
        if (backend == Backend.Legacy)
            return tools.Inside(() => LegacyFilterTable.Read(family)) is { } table
                ? (table.DropsForwarded, table.Count(CommentBytes))
                : default;
        var ours = tools.Ruleset.RulesOf(family, "filter", "FORWARD").Count(rule => rule.Body.AsSpan().IndexOf(CommentBytes) >= 0);
        return (tools.Ruleset.HasPolicyDrop(family, "filter", "FORWARD"), ours);
    }

    private static string Program(IPFamily family, Backend backend) => $"{family}tables-{(backend == Backend.Nft ? "nft" : "legacy")}";

    private static Task<string> RunAsync(NetworkTools tools, string program, string arguments, CancellationToken cancel) =>
        tools.RunAsync([program, "--wait", "5", .. arguments.Split(' ', StringSplitOptions.RemoveEmptyEntries)], cancel);
}
