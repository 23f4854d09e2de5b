using System.Text;
using Ballast.ApiMachinery.Serialization;
using Ballast.Kubelet.Runtimes;
using k8s.Models;
using Wire = global::Csi.V1;

namespace Ballast.Kubelet.Volumes.Csi;

/// <summary>The calls that set up one volume, with the secrets and tokens that each needs.</summary>
/// <param name="staging">Empty if the volume is not staged.</param>
/// <param name="target">Where the driver mounts the volume for the pod.</param>
internal sealed class CsiCalls(CsiVolume volume, CsiDriver driver, string staging, string target, HostPaths paths, IClusterObjects objects)
{
    public async Task StageAsync(IDictionary<string, string> attachment, CancellationToken cancel)
    {
        if (staging.Length == 0)
            return;
        Directory.CreateDirectory(staging);
        var request = new Wire.NodeStageVolumeRequest
        {
            VolumeId = volume.Source.VolumeHandle,
            PublishContext = { attachment },
            StagingTargetPath = paths.ToNode(staging),
            VolumeCapability = volume.CapabilityFor(driver),
            Secrets = { await SecretAsync(volume.Source.NodeStageSecretRef, cancel) },
            VolumeContext = { volume.Attributes },
        };
        await driver.CallAsync((node, options) => node.NodeStageVolumeAsync(request, options), cancel);
    }

    public async Task PublishAsync(IDictionary<string, string> attachment, V1CSIDriverSpec settings, CancellationToken cancel)
    {
        var request = new Wire.NodePublishVolumeRequest
        {
            VolumeId = volume.Source.VolumeHandle,
            PublishContext = { attachment },
            StagingTargetPath = paths.ToNode(staging),
            TargetPath = paths.ToNode(target),
            VolumeCapability = volume.CapabilityFor(driver),
            Readonly = volume.ReadOnly,
            Secrets = { await SecretAsync(volume.Source.NodePublishSecretRef, cancel) },
            VolumeContext = { volume.Attributes },
        };
        // These replace attributes of the same name, which a pod's author could forge.
        if (settings.PodInfoOnMount == true)
            request.VolumeContext.MergeFrom(volume.PodInfo);
        if (settings.TokenRequests is { Count: > 0 })
        {
            var carrier = settings.ServiceAccountTokenInSecrets == true ? request.Secrets : request.VolumeContext;
            carrier["csi.storage.k8s.io/serviceAccount.tokens"] = await TokensAsync(settings, cancel);
        }
        await driver.CallAsync((node, options) => node.NodePublishVolumeAsync(request, options), cancel);
    }

    public async Task ExpandAsync(long bytes, CancellationToken cancel)
    {
        var request = new Wire.NodeExpandVolumeRequest
        {
            VolumeId = volume.Source.VolumeHandle,
            VolumePath = paths.ToNode(target),
            CapacityRange = new() { RequiredBytes = bytes },
            StagingTargetPath = paths.ToNode(staging),
            VolumeCapability = volume.CapabilityFor(driver),
            Secrets = { await SecretAsync(volume.Source.NodeExpandSecretRef, cancel) },
        };
        await driver.CallAsync((node, options) => node.NodeExpandVolumeAsync(request, options), cancel);
    }

    private async Task<string> TokensAsync(V1CSIDriverSpec settings, CancellationToken cancel)
    {
        Dictionary<string, V1TokenRequestStatus> tokens = [];
        foreach (var wanted in settings.TokenRequests)
            tokens[wanted.Audience ?? ""] = await objects.CreateTokenAsync(
                volume.Pod,
                new() { Audience = wanted.Audience, ExpirationSeconds = wanted.ExpirationSeconds },
                cancel
            );
        return JsonCodec.Api.Serialize(tokens);
    }

    private async Task<Dictionary<string, string>> SecretAsync(V1SecretReference? reference, CancellationToken cancel)
    {
        if (reference is null)
            return [];
        var secret = await objects.FindSecretAsync(reference.NamespaceProperty, reference.Name, cancel)
            ?? throw new RuntimeException($"secret \"{reference.NamespaceProperty}/{reference.Name}\" not found");
        return secret.Data?.ToDictionary(d => d.Key, d => Encoding.UTF8.GetString(d.Value)) ?? [];
    }
}
