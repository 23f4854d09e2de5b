using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission.Plugins;

/// <summary>No service gets a new external IP, with which it could intercept traffic to any address (CVE-2020-8554).</summary>
internal sealed class DenyServiceExternalIPs : IValidatingAdmission
{
    public string Name => "DenyServiceExternalIPs";

    public bool Handles(AdmissionOperation operation) => operation is AdmissionOperation.Create or AdmissionOperation.Update;

    public ValueTask ValidateAsync(AdmissionAttributes attributes, CancellationToken cancel) =>
        attributes.Is("", "services")
        && attributes.Document.Strings("spec", "externalIPs").Except(attributes.Old.Strings("spec", "externalIPs")).Any()
            ? throw attributes.Forbid("Use of external IPs is denied by admission control")
            : default;
}
