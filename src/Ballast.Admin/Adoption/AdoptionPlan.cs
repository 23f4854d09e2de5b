using System.Text.Json.Serialization;
using Ballast.Admin.Phases.Preflight;

namespace Ballast.Admin.Adoption;

/// <summary>What adopting a host of kubeadm does, and what stands in its way.</summary>
/// <param name="Settings">Every flag and setting that is not simply the same as Ballast's default.</param>
/// <param name="Files">Those that are written.</param>
public sealed record AdoptionPlan(
    string Node,
    bool IsControlPlane,
    string KubernetesVersion,
    IReadOnlyList<AdoptedSetting> Settings,
    IReadOnlyList<string> Files,
    IReadOnlyList<PreflightFinding> Findings
);

/// <param name="Setting">A flag with kubeadm's value, or the name of a field.</param>
/// <param name="Detail">The new value, or the reason.</param>
public sealed record AdoptedSetting(string Component, string Setting, SettingOutcome Outcome, string Detail);

[JsonConverter(typeof(JsonStringEnumConverter<SettingOutcome>))]
public enum SettingOutcome
{
    Kept,
    Changed,
    Added,
    Dropped,

    /// <summary>It is passed on, and the component does nothing with it.</summary>
    Ineffective,
}
