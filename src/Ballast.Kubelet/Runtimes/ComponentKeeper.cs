namespace Ballast.Kubelet.Runtimes;

/// <summary>Looks after a component of this host, inside the kubelet's process, so that it costs no process of its own.</summary>
/// <param name="ObstacleTo">Why the process runtime must not start a command now; null if it may. It is asked again later.</param>
/// <param name="RunAsync">Runs as long as the kubelet does, and handles its own failures.</param>
public sealed record ComponentKeeper(Func<IReadOnlyList<string>, string?> ObstacleTo, Func<CancellationToken, Task> RunAsync);
