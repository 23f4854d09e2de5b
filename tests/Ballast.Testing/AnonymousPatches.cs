using Ballast.Client;
using k8s;
using k8s.Models;

namespace Ballast.Testing;

/// <summary>Tests may write a patch as an anonymous object. The program may not, because that takes reflection.</summary>
public static class AnonymousPatches
{
    extension<T>(ResourceClient<T> client)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        public Task<T> MergePatchAsync(string? ns, string name, object patch, CancellationToken cancel, string? subresource = null) =>
            client.MergePatchAsync(ns, name, patch as string ?? KubernetesJson.Serialize(patch), cancel, subresource);

        public Task<T> StrategicMergePatchAsync(
            string? ns,
            string name,
            object patch,
            CancellationToken cancel,
            string? subresource = null
        ) => client.StrategicMergePatchAsync(ns, name, patch as string ?? KubernetesJson.Serialize(patch), cancel, subresource);

        public Task<T> JsonPatchAsync(string? ns, string name, object patch, CancellationToken cancel, string? subresource = null) =>
            client.JsonPatchAsync(ns, name, patch as string ?? KubernetesJson.Serialize(patch), cancel, subresource);
    }
}
