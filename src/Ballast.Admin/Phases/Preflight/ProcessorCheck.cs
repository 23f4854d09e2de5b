using System.Runtime;
using System.Runtime.Intrinsics.X86;

namespace Ballast.Admin.Phases.Preflight;

/// <summary>The ReadyToRun build is precompiled for x86-64-v3. On an older processor it compiles itself at every start.</summary>
internal sealed class ProcessorCheck : IPreflightCheck
{
    // The native program never compiles anything. It is built without AVX2, so it sees that on no processor.
    internal bool LacksAvx2 { get; init; } = JitInfo.GetCompiledMethodCount() > 0 && X86Base.IsSupported && !Avx2.IsSupported;

    public Task<IReadOnlyList<PreflightFinding>> RunAsync(PhaseContext context, CancellationToken cancel)
    {
        const string Sentence =
            "the processor lacks AVX2, so every component starts slowly, and a kubelet that restarts may be too late for fencing: "
            + "give a virtual machine the CPU type host or x86-64-v3";
        return Task.FromResult<IReadOnlyList<PreflightFinding>>(LacksAvx2 ? [new("AVX2", false, Sentence)] : []);
    }
}
