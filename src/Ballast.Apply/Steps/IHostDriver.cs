using Ballast.Apply.AddOns;
using Ballast.Apply.Plans;

namespace Ballast.Apply.Steps;

/// <summary>Does the work for each step of a stage, and reports it.</summary>
internal delegate Task ForEachStep(Func<PlanStep, Task> work);

/// <summary>All that differs between machines and the hosts of <c>up</c>: how a host gets its program and credentials.</summary>
internal interface IHostDriver : IClusterAccess
{
    /// <summary>Carries out a stage that installs, creates, joins or upgrades hosts.</summary>
    Task ProvisionAsync(StepAction action, ForEachStep each, CancellationToken cancel);

    /// <param name="archive">A file on this machine.</param>
    Task LoadImagesAsync(string host, string archive, CancellationToken cancel);

    /// <summary>Called when the cluster has stored other endpoints.</summary>
    Task FollowEndpointsAsync(CancellationToken cancel);

    /// <summary>Called when a host has been reset, and the cluster has forgotten it.</summary>
    Task ReleaseAsync(string host, CancellationToken cancel);
}
