using k8s.Models;

namespace Ballast.ControllerManager.HorizontalPodAutoscalers;

/// <summary>The condition that tells a target which the autoscaler has scaled to zero from one that somebody has switched off.</summary>
internal static class ScaledToZero
{
    private const string Type = "ScaledToZero";

    public static bool IsSet(V2HorizontalPodAutoscaler scaler) => Find(scaler, Type)?.Status == "True";

    /// <summary>A controller without the gate wrote no condition. What it scaled to zero must not stay there after an upgrade.</summary>
    public static bool IsOwnDoing(V2HorizontalPodAutoscaler scaler) =>
        Find(scaler, Type) is null
            ? scaler is { Spec.MinReplicas: 0, Status: { LastScaleTime: not null, DesiredReplicas: 0 } }
                && Find(scaler, "ScalingActive")?.Reason != "ScalingDisabled"
            : IsSet(scaler);

    public static void Set(StatusReport report, bool holds)
    {
        if (holds)
            report.Set(Type, true, "ScaledToZero", "the HPA controller scaled the workload to zero");
        else
            report.Set(Type, false, "NotScaledToZero", "the HPA controller did not scale the workload to zero");
    }

    private static V2HorizontalPodAutoscalerCondition? Find(V2HorizontalPodAutoscaler scaler, string type) =>
        scaler.Status?.Conditions?.FirstOrDefault(condition => condition.Type == type);
}
