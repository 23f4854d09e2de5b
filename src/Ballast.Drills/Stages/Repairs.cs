using Ballast.Admin;
using Ballast.Client;

namespace Ballast.Drills.Stages;

internal sealed class Repair(string what, Func<Task> run)
{
    public string What => what;

    public Func<Task> Run => run;
}

/// <summary>What has to be undone, last thing first. Nothing cancels a repair, and one that fails does not stop the others.</summary>
internal sealed class Repairs(Action<string> note)
{
    private readonly List<Repair> _pending = [];

    /// <summary>Names the repairs that last failed; null if none has.</summary>
    public ClusterException? Failure { get; private set; }

    public IReadOnlyList<Repair> Pending => [.. _pending];

    /// <summary>Call it before the damage is done. The repair must cope with damage that was done only in part.</summary>
    public void Add(string what, Func<Task> repair) => _pending.Add(new(what, repair));

    public void Add(string what, Action repair) => Add(what, () => Task.Run(repair));

    /// <exception cref="ClusterException">Names the repairs that are left to the operator.</exception>
    public Task RunAsync() => RunAsync(Pending);

    /// <summary>Runs some before the others are due.</summary>
    public async Task RunAsync(IReadOnlyList<Repair> repairs)
    {
        List<string> failed = [];
        foreach (var repair in repairs.Reverse().Where(_pending.Remove))
        {
            note(repair.What);
            try
            {
                await repair.Run();
            }
            catch (Exception failure)
            {
                failed.Add($"could not {repair.What}: {failure.ApiMessage}");
            }
        }

        if (failed.Count > 0)
            throw Failure = new ClusterException(string.Join("; ", failed));
    }
}
