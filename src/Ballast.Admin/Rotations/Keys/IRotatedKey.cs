using Ballast.Admin.Certificates.Rotation;
using Ballast.Admin.Hosts;
using Ballast.Admin.Rollouts;

namespace Ballast.Admin.Rotations.Keys;

/// <summary>The control planes that are to do a stage.</summary>
/// <param name="Key">The new key, as text.</param>
/// <param name="Id">Its hash.</param>
/// <param name="IsFirst">No host has done this stage yet, so what concerns the whole cluster is still to do.</param>
internal sealed record KeyStage(RotationStage Stage, string Key, string Id, IReadOnlyList<Host> Hosts, RolloutScope Scope, bool IsFirst)
{
    /// <summary>Components that were restarted under this name are not restarted again.</summary>
    public string RestartName => $"{Id}.{Stage.Name}";
}

/// <summary>What differs between the keys that <see cref="KeyRotation"/> replaces. All of it is safe to repeat.</summary>
internal interface IRotatedKey
{
    /// <summary>A sentence for each thing that will happen. Changes nothing.</summary>
    /// <exception cref="ClusterException">This key cannot be rotated now.</exception>
    Task<IReadOnlyList<string>> PlanAsync(CancellationToken cancel);

    string Generate();

    /// <summary>The hash by which API servers report it.</summary>
    string IdOf(string key);

    /// <summary>Null for a key that API servers do not hold.</summary>
    LoadedKeys? In(KeysReport report);

    Task RunAsync(KeyStage work, CancellationToken cancel);
}
