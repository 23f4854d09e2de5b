using System.CommandLine;
using Ballast.Admin;
using Ballast.Apply.Operations;
using Ballast.Backups.Restore;

namespace Ballast.Commands.Etcd;

/// <summary>Shows what a restore is going to do, and has it confirmed: by <c>--yes</c>, or on the terminal.</summary>
internal sealed class RestoreConfirmation
{
    private readonly Option<bool> _yes = new("-y", "--yes") { Description = "Do not ask." };

    public RestoreConfirmation(Command command) => command.Options.Add(_yes);

    /// <exception cref="ClusterException">There is no terminal to prompt on.</exception>
    public bool Given(ParseResult result, RestorePlan plan) => Given(result, Lines(plan));

    /// <summary>A restore of machines that asks in the same way.</summary>
    public MachineRestore For(ClusterMachines machines, ParseResult result, bool skipHashCheck = false, string? keyFile = null) =>
        new(machines, new ConsoleSteps(TimeProvider.System), TimeProvider.System)
        {
            Confirm = result.GetValue(_yes) ? null : plan => Given(result, plan),
            SkipHashCheck = skipHashCheck,
            KeyFile = keyFile ?? machines.File.Backups.KeyFile,
        };

    private bool Given(ParseResult result, IEnumerable<string> plan)
    {
        foreach (var line in plan)
            Console.WriteLine(line);
        if (result.GetValue(_yes))
            return true;
        if (Console.IsInputRedirected)
            throw new ClusterException("a restore takes the cluster back in time, and this was not confirmed; nothing was touched", 2)
            {
                Hint = "run the same command with --yes",
                Code = MessageCodes.NotConfirmed,
            };
        return Prompt.Confirm("Continue?");
    }

    private static IEnumerable<string> Lines(RestorePlan plan)
    {
        var objects = plan.Objects is { } count ? $": {count} objects" : "";
        var replaced = plan.Replaced.Select(r => $"{r.Host} ({(r.Revision is { } at ? $"at revision {at}" : "no data")})");
        yield return $"From       {plan.From}{objects} at revision {plan.Revision}";
        yield return $"To         {string.Join(", ", plan.Members)}";
        yield return $"Instead of {string.Join(", ", replaced)}, kept in var/lib/etcd.before-{plan.Id}";
        if (plan.Leaving.Count > 0)
            yield return $"Leaving    {string.Join(", ", plan.Leaving)}: give each a new member afterwards, with ballast etcd replace "
                + "on it";
        yield return "Everything written since the snapshot will be lost. The API will be unavailable. resourceVersions continue from "
            + $"{plan.Begins}, so every client lists again.";
    }
}
