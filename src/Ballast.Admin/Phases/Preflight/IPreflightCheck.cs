namespace Ballast.Admin.Phases.Preflight;

/// <summary>What a check found. An error stops the command unless the check is ignored.</summary>
/// <param name="Check">kubeadm's name of the check, if it has one: <c>Port-6443</c>.</param>
/// <param name="IsError">False for a warning.</param>
/// <param name="Sentence">The problem and how to fix it.</param>
public sealed record PreflightFinding(string Check, bool IsError, string Sentence)
{
    /// <summary>An error that <c>--ignore-preflight-errors</c> names is a warning.</summary>
    public PreflightFinding Ignoring(IReadOnlyList<string> ignored) =>
        ignored.Contains(Check, StringComparer.OrdinalIgnoreCase) || ignored.Contains("all") ? this with { IsError = false } : this;
}

/// <summary>Checks that a machine is suitable as a host, before anything on it is changed.</summary>
internal interface IPreflightCheck
{
    Task<IReadOnlyList<PreflightFinding>> RunAsync(PhaseContext context, CancellationToken cancel);
}
