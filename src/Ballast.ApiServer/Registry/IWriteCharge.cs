using Ballast.ApiServer.Storage;

namespace Ballast.ApiServer.Registry;

/// <summary>Changes to other objects that are made in one transaction with a write, or not at all: the usage of quotas.</summary>
public interface IWriteCharge
{
    /// <summary>Waits for the charged writes of the namespace that came earlier. Later ones wait until the result is disposed.</summary>
    ValueTask<IDisposable> LockAsync(CancellationToken cancel);

    /// <summary>The changes, each on the condition that its object is still as it was read.</summary>
    /// <exception cref="ApiMachinery.Objects.StatusException">The write is no longer allowed.</exception>
    Task<IReadOnlyList<WriteCondition>> PrepareAsync(CancellationToken cancel);
}
