using k8s.Autorest;

namespace Ballast.Client;

/// <summary>
/// The refusals that only their text tells apart: upstream's API server gives them no reason or cause of their own, and ours answers as it
/// does. For all others, use <see cref="ApiErrors"/>.
/// </summary>
public static class RefusalTexts
{
    extension(HttpOperationException error)
    {
        /// <summary>Admission misses an object that this one names, such as a pod's service account or priority class.</summary>
        public bool IsReferenceMissing => error.IsForbidden && Says(error, "found");

        /// <summary>A webhook has given no verdict.</summary>
        public bool IsWebhookFailure => Says(error, "failed calling webhook");

        public bool IsPodSecurityViolation => Says(error, "violates PodSecurity");
    }

    private static bool Says(HttpOperationException error, string text) => error.StatusMessage.Contains(text, StringComparison.Ordinal);
}
