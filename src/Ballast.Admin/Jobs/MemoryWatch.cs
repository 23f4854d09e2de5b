using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Jobs;

/// <summary>Keeps a host's jobs out of the memory that is reserved for etcd and the API server.</summary>
/// <param name="spare">As <see cref="MachineMemory.Spare"/>.</param>
internal sealed class MemoryWatch(Func<long> spare, TimeProvider time)
{
    /// <summary>More than the 100 MiB at which a kubelet begins to evict pods.</summary>
    private const long Reserve = 128L << 20;

    private const string Remedy = "give this host more memory, or move pods off it";

    /// <summary>It may have been somebody else who took the memory.</summary>
    private static readonly TimeSpan RemembersFor = TimeSpan.FromHours(1);

    private (long AtStart, long Lowest) _spare;
    private (long Bytes, long At) _tooLittle;

    /// <exception cref="JobDeferredException">The job would eat into the reserve.</exception>
    public void Admit(Job job)
    {
        var learnt = time.GetElapsedTime(_tooLittle.At) < RemembersFor ? _tooLittle.Bytes : 0;
        var need = Math.Max(job.Memory, learnt);
        var free = spare();
        _spare = (free, free);
        if (free < need + Reserve)
            throw new JobDeferredException(
                $"it needs {need >> 20}Mi of memory and leaves a reserve of {Reserve >> 20}Mi, but only {free >> 20}Mi are free",
                Remedy
            );
    }

    /// <exception cref="JobDeferredException">The job that runs has reached the reserve.</exception>
    public void Check()
    {
        _spare.Lowest = Math.Min(_spare.Lowest, spare());
        if (_spare.Lowest < Reserve)
            throw new JobDeferredException($"it was stopped when only {_spare.Lowest >> 20}Mi of memory were left", Remedy);
    }

    /// <summary>A job was stopped or killed. Its estimate may be too low, and it must not run into the same wall twice a minute.</summary>
    public void NoteStop()
    {
        // The kernel may have been quicker than the last check.
        if (_spare.Lowest < 2 * Reserve)
            _tooLittle = (_spare.AtStart - _spare.Lowest + Reserve, time.GetTimestamp());
    }
}
