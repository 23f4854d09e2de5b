using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Authorization;
using Ballast.ApiServer.Groups.Core;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission.Plugins.NodeRestriction;

/// <summary>
/// A signer believes what a PodCertificateRequest says of its pod. So a kubelet may ask only for a pod of its own, in that pod's true
/// names, and of a signer that the pod mounts. The verb <c>request-podcertificate-signer</c> allows a node more signers.
/// </summary>
internal sealed class PodCertificates(AdmissionObjects objects, IAuthorizer authorizer)
{
    public async ValueTask CheckAsync(AdmissionAttributes write, string node, CancellationToken cancel)
    {
        if (write.Operation != AdmissionOperation.Create)
            throw write.Forbid($"unexpected operation {write.Operation.ToString().ToUpperInvariant()}");
        var ns = write.Request.Namespace;
        var spec = write.Document.Object("spec");
        if (spec.Text("nodeName") != node)
            throw write.Forbid(
                $"PodCertificateRequest.Spec.NodeName=\"{spec.Text("nodeName")}\", which is not the requesting node \"{node}\""
            );
        await NamedAsync("nodes", "", "node");
        var pod = await NamedAsync("pods", ns, "pod");
        if (pod.Text("spec", "nodeName") != node)
            throw write.Forbid($"pod \"{ns}/{pod.Name}\" is not running on node \"{node}\" named in the PodCertificateRequest");
        if (MirrorPodAnnotation.IsOn(pod))
            throw write.Forbid($"pod \"{ns}/{pod.Name}\" is a mirror pod");
        if (pod.Text("spec", "serviceAccountName") != spec.Text("serviceAccountName"))
            throw write.Forbid($"pod \"{ns}/{pod.Name}\" does not run as the service account \"{spec.Text("serviceAccountName")}\"");
        await NamedAsync("serviceaccounts", ns, "serviceAccount");

        var signer = spec.Text("signerName");
        if (
            !PodReferences.ProjectedSources(pod.Object("spec") ?? []).Any(source => source.Text("podCertificate", "signerName") == signer)
            && !await SignerPermission.HasAsync(authorizer, write, "request-podcertificate-signer", signer, cancel)
        )
            throw write.Forbid($"pod \"{ns}/{pod.Name}\" mounts no certificate of the signer \"{signer}\"");

        async Task<JsonObject> NamedAsync(string resource, string inNamespace, string subject)
        {
            var name = spec.Text(subject + "Name");
            var uid = spec.Text(subject + "UID");
            var found = await objects.FindAsync(new("", resource), inNamespace, name, cancel);
            if (found?.Uid != uid)
                found = await objects.FindNewestAsync(new("", resource), inNamespace, name, cancel);
            return found is not null && found.Uid == uid
                ? found
                : throw write.Forbid($"there is no {subject} \"{name}\" with the UID \"{uid}\"");
        }
    }
}
