using System.Globalization;
using Ballast.Admin.Configuration;
using Ballast.Apply;
using Ballast.Apply.Plans;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Commands;

/// <summary>Shows <c>apply</c>'s work on standard error, a line at a time, so that it reads the same on a terminal and in a log.</summary>
/// <param name="plans">Gets the plan.</param>
internal sealed class ApplyConsole(TextWriter plans, TimeProvider time) : IApplyProgress
{
    /// <summary>Work that ends sooner gets one line and not two.</summary>
    private static readonly TimeSpan Short = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan RemindEvery = TimeSpan.FromSeconds(30);

    private readonly HashSet<string> _warned = [];

    public bool ShowsDiffs { get; init; }

    public void Planned(Plan plan)
    {
        foreach (var warning in plan.Warnings.Concat(plan.Skipped))
            Warn("", warning);
        foreach (var problem in plan.Problems)
            Console.Error.WriteLine($"✗ {problem}");
        if (plan.Problems.Count > 0)
            return;
        plans.WriteLine(
            plan.Steps.Count > 0 ? "\nThe plan:"
            : plan.Skipped.Count > 0 ? "\nNothing can be changed now."
            : "\nNothing to change."
        );
        var width = plan.Steps.Select(step => step.Host.Length).DefaultIfEmpty().Max();
        foreach (var step in plan.Steps)
        {
            plans.WriteLine($"  {step.Host.PadRight(width)}   {step.Description}");
            foreach (var line in ShowsDiffs ? step.Diff ?? [] : [])
                plans.WriteLine($"  {"".PadRight(width)}     {line}");
            if (EffectLine(step) is { Length: > 0 } effect)
                plans.WriteLine($"  {"".PadRight(width)}   → {effect}");
        }
        if (plan.Outages.Count > 0)
            plans.WriteLine($"\nWhat will be down:\n  {string.Join("\n  ", plan.Outages)}");
        plans.WriteLine();
    }

    public async Task RunAsync(string host, string title, Func<Task> work)
    {
        var start = time.GetTimestamp();
        var running = work();
        var line = host.Length == 0 ? title : $"{host}: {title}";
        for (var wait = Short; !await running.EndsWithinAsync(wait, time); wait = RemindEvery)
            await Console.Error.WriteLineAsync(wait == Short ? $"… {line}" : $"… {line} ({Seconds()} s so far)");
        await Console.Error.WriteLineAsync($"{(running.IsCompletedSuccessfully ? '✓' : '✗')} {line} ({Seconds()} s)");
        await running;

        string Seconds() => time.GetElapsedTime(start).TotalSeconds.ToString("0.0", CultureInfo.InvariantCulture);
    }

    /// <summary>A host repeats in <c>init</c> or <c>join</c> what its check has found.</summary>
    public void Warn(string host, string sentence)
    {
        var line = host.Length == 0 ? sentence : $"{host}: {sentence}";
        lock (_warned)
        {
            if (
                _warned.Add(
                    line.IndexOf(']', StringComparison.Ordinal) is > 0 and var end && line.Contains(": [", StringComparison.Ordinal)
                        ? line[..end]
                        : line
                )
            )
                Console.Error.WriteLine($"! {line}");
        }
    }

    public static void Summarize(ApplyResult done, ClusterSummary cluster, string kubeconfig, ClusterFile file, string path)
    {
        Console.WriteLine(
            $"""

            The cluster "{done.Name}" {(cluster.Matches ? "matches" : "does not wholly match")} {path}.
              endpoint     {cluster.Endpoint}: {cluster.EndpointCheck}
              backups      {Describe(cluster.Backups)}
              kubeconfig   {kubeconfig}{IngressLine(cluster.Ingress)}

            """
        );
        if (cluster.Backups is { IsKeyElsewhere: false } backups)
            Console.WriteLine(
                $"""
                The backups' key is {backups.KeyFile} on each control plane. You need it once they are all lost, so store it elsewhere:
                  (umask 077; ssh {Destination(file.ControlPlanes.First().Ssh)} sudo cat {backups.KeyFile} > backup.key)

                """
            );
        Console.WriteLine($"Failure budget: {cluster.MayFail}. {cluster.FailureBudget}");
        Output.WriteLines(cluster.Problems.Select(problem => $"✗ {problem}"));
        Console.WriteLine(
            cluster.Problems.Count > 0
                ? $"\nTry next:\n  ballast doctor -f {path}"
                : $"\nTry next:\n  export KUBECONFIG={kubeconfig}\n  kubectl get nodes\n  ballast drill -f {path} --all"
        );
    }

    /// <summary>It begins with a line break.</summary>
    public static string IngressLine(IReadOnlyList<string>? addresses) =>
        addresses is [_, ..] ? $"\n  ingress      {string.Join(", ", addresses)}, ports 80 and 443" : "";

    private static string EffectLine(PlanStep step)
    {
        var canary = step.CanarySeconds > 0 ? $"; as the canary, it is watched for {step.CanarySeconds} s" : "";
        return $"{step.Effect}{canary}".TrimStart(';', ' ');
    }

    private static string Describe(BackupSummary? backups) =>
        backups is null
            ? "none are taken"
            : $"at \"{backups.Schedule}\" (UTC) into {backups.Target}{(backups.OnEveryControlPlane ? " on every control plane" : "")}"
                + (backups.Volumes ? ", with local-path volumes" : "")
                + (backups.LastProven is { } name ? $"; {name} is proven" : "");

    private static string Destination(SshSettings ssh) =>
        (ssh.JumpHost is null ? "" : $"-J {ssh.JumpHost} ")
        + (ssh.Port is null ? "" : $"-p {ssh.Port} ")
        + (ssh.IdentityFile is null ? "" : $"-i {ssh.IdentityFile} ")
        + (ssh.User is null ? ssh.Host : $"{ssh.User}@{ssh.Host}");
}
