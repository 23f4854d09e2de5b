using Ballast.Admin.Pki;

namespace Ballast.Admin.Phases.Preflight;

/// <summary>Keys copied here by hand may be readable by other users.</summary>
internal sealed class OpenKeysCheck : IPreflightCheck
{
    public Task<IReadOnlyList<PreflightFinding>> RunAsync(PhaseContext context, CancellationToken cancel) =>
        Task.FromResult<IReadOnlyList<PreflightFinding>>([
            .. OpenKeys.On(context.Paths).Select(sentence => new PreflightFinding("FileMode", false, sentence)),
        ]);
}
