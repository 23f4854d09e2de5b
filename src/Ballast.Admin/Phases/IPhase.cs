namespace Ballast.Admin.Phases;

/// <summary>
/// One step in turning a machine into a cluster host, named as in kubeadm. It can run alone once the earlier phases have run,
/// and it is idempotent.
/// </summary>
public interface IPhase
{
    /// <summary><c>control-plane</c>.</summary>
    string Name { get; }

    /// <summary>What it does, as a short sentence.</summary>
    string Title { get; }

    /// <summary>Its sub-phases, in order; empty if it has none.</summary>
    IReadOnlyList<IPhase> Subphases => [];

    /// <summary>The files and objects that a run would write if none of them were there.</summary>
    IEnumerable<string> Writes(PhaseContext context);

    /// <returns>A few words on the outcome; empty for none.</returns>
    Task<string> RunAsync(PhaseContext context, CancellationToken cancel);
}
