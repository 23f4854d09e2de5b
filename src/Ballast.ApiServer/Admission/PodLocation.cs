using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission;

/// <summary>Where the built-in kinds have their pod template.</summary>
internal static class PodLocation
{
    /// <summary>Empty for a pod itself; null if the write cannot change a pod's spec.</summary>
    public static string[]? PathIn(AdmissionAttributes write) =>
        (write.Definition.Group, write.Definition.Resource, write.Request.Subresource) switch
        {
            ("", "pods", not ("status" or "binding" or "eviction")) => [],
            ("", "podtemplates", "") => ["template"],
            ("", "replicationcontrollers", "") or ("batch", "jobs", "") => ["spec", "template"],
            ("apps", "deployments" or "replicasets" or "statefulsets" or "daemonsets", "") => ["spec", "template"],
            ("batch", "cronjobs", "") => ["spec", "jobTemplate", "spec", "template"],
            _ => null,
        };
}
