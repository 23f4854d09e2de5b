using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;

namespace Ballast.ApiServer.Admission.Plugins.ResourceQuota;

/// <summary>
/// Charges writes to the quotas of their namespace, by compare-and-swap in the write's own transaction. Of two concurrent writes only one
/// could win, so those of a namespace run one at a time, and race only with other servers.
/// </summary>
internal sealed class QuotaLedger(AdmissionObjects objects)
{
    public static readonly GroupResource Quotas = new("", "resourcequotas");

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Task> _lastInLine = []; // by namespace; completes when all its writes so far are done

    /// <summary>Checks a write against the newest quotas. Null if it uses none of them.</summary>
    /// <exception cref="StatusException">A quota does not allow it.</exception>
    public async Task<IWriteCharge?> AdmitAsync(Charge charge, CancellationToken cancel) =>
        await ChargedAsync(charge, cancel) is [] ? null : new Admitted(this, charge);

    private async Task<IReadOnlyList<WriteCondition>> PrepareAsync(Charge charge, CancellationToken cancel)
    {
        while (true)
        {
            var quotas = await ChargedAsync(charge, cancel);
            var prepared = new List<WriteCondition>();
            foreach (var quota in quotas)
            {
                if (await objects.TryPrepareStatusAsync(Quotas, quota.ToDocument(), cancel) is not { } condition)
                    break; // the quota has changed meanwhile
                prepared.Add(condition);
            }
            if (prepared.Count == quotas.Count)
                return prepared;
        }
    }

    /// <summary>The quotas that the write uses, as they would be after it.</summary>
    private async Task<List<ChargedQuota>> ChargedAsync(Charge charge, CancellationToken cancel)
    {
        var newest = await objects.ListAsync(Quotas, charge.Namespace, cancel, ReadConsistency.Linearizable);
        var quotas = newest.Select(quota => new ChargedQuota(quota)).ToList();
        quotas.ForEach(quota => quota.Add(charge.Of(quota)));
        return quotas.FindAll(quota => quota.IsChanged);
    }

    private (TaskCompletionSource Done, Task Before) JoinLine(string ns)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            var before = _lastInLine.GetValueOrDefault(ns, Task.CompletedTask);
            _lastInLine[ns] = done.Task;
            return (done, before);
        }
    }

    private async Task LeaveLineAsync(string ns, TaskCompletionSource done, Task before)
    {
        await before; // a write that gave up waiting must not let the next one start early
        lock (_lock)
        {
            if (_lastInLine[ns] == done.Task)
                _lastInLine.Remove(ns);
        }
        done.SetResult();
    }

    private sealed class Admitted(QuotaLedger ledger, Charge charge) : IWriteCharge, IDisposable
    {
        private (TaskCompletionSource Done, Task Before) _position;

        public async ValueTask<IDisposable> LockAsync(CancellationToken cancel)
        {
            _position = ledger.JoinLine(charge.Namespace);
            try
            {
                await _position.Before.WaitAsync(cancel);
                return this;
            }
            catch (OperationCanceledException)
            {
                Dispose();
                throw;
            }
        }

        public Task<IReadOnlyList<WriteCondition>> PrepareAsync(CancellationToken cancel) => ledger.PrepareAsync(charge, cancel);

        public void Dispose() => _ = ledger.LeaveLineAsync(charge.Namespace, _position.Done, _position.Before);
    }
}
