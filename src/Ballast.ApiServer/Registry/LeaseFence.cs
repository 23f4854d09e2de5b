using System.Diagnostics.CodeAnalysis;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Storage;

namespace Ballast.ApiServer.Registry;

/// <summary>
/// The Lease that a client acts under, and its expected holder. etcd checks the Lease in the same transaction as each write, so no write
/// from a deposed leader commits after its successor has started.
/// </summary>
/// <param name="leases">All Leases.</param>
/// <param name="ns">The Lease's namespace.</param>
/// <param name="name">The Lease's name.</param>
/// <param name="holder">What its <c>spec.holderIdentity</c> must be.</param>
public sealed class LeaseFence(IResourceStore leases, string ns, string name, string holder)
{
    private readonly string _key = $"{ns}/{name}";

    /// <summary>The condition that the Lease is still as it was read, with its holder. Only the newest Lease can refuse.</summary>
    /// <exception cref="StatusException">412 <c>LeaseLost</c>.</exception>
    public async ValueTask<WriteCondition> ConditionAsync(ReadConsistency consistency, CancellationToken cancel)
    {
        var lease = await leases.Objects.GetAsync(_key, consistency, cancel).ConfigureAwait(false);
        if (!IsHeld(lease) && consistency != ReadConsistency.Linearizable)
            lease = await leases.Objects.GetAsync(_key, ReadConsistency.Linearizable, cancel).ConfigureAwait(false);
        return IsHeld(lease)
            ? new($"{leases.Definition.StoragePrefix}/{_key}", lease.Version)
            : throw StatusException.LeaseLost(ns, name, holder);
    }

    private bool IsHeld([NotNullWhen(true)] StoredObject? lease) => lease is not null && HolderOf(lease) == holder;

    /// <summary>Read from the bytes once per renewal.</summary>
    private static string HolderOf(StoredObject lease) =>
        lease.FieldsFor(typeof(LeaseFence), static document => new Dictionary<string, string>
        {
            ["holder"] = document.Text("spec", "holderIdentity"),
        })["holder"];
}
