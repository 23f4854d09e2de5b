using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using Ballast.ApiMachinery.Serialization;
using Ballast.ApiServer.Admission;
using Ballast.ApiServer.Admission.Manifests;
using Ballast.ApiServer.Admission.Plugins;
using Ballast.ApiServer.Admission.Plugins.PodSecurity;
using Ballast.ApiServer.Admission.Plugins.ResourceQuota;
using Ballast.ApiServer.Admission.Webhooks;
using Ballast.ApiServer.Audit;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Authorization;
using Ballast.ApiServer.Handlers.ResourceMetrics;
using Ballast.ApiServer.Revocations;
using Ballast.ApiServer.Server;
using Ballast.ApiServer.Storage.Encryption;
using Ballast.ComponentBase.Revocations;

namespace Ballast.ApiServer;

[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(AdmissionConfiguration.Document), TypeInfoPropertyName = "AdmissionConfigurationDocument")]
[JsonSerializable(typeof(AdmissionConfiguration.Plugin), TypeInfoPropertyName = "AdmissionConfigurationPlugin")]
[JsonSerializable(typeof(AuditPolicy))]
[JsonSerializable(typeof(AuthenticationConfiguration))]
[JsonSerializable(typeof(AuthorizationConfiguration))]
[JsonSerializable(typeof(CertificateRecords.Stored<ClientCertificate>))]
[JsonSerializable(typeof(CertificateRecords.Stored<IssuanceRecorder.Request>))]
[JsonSerializable(typeof(CertificateRecords.Stored<Revocation>))]
[JsonSerializable(typeof(ClientCertificate))]
[JsonSerializable(typeof(ConfiguredWebhooks.Settings), TypeInfoPropertyName = "ConfiguredWebhooksSettings")]
[JsonSerializable(typeof(EncryptionConfiguration))]
[JsonSerializable(typeof(EncryptionConfiguration.Plugin), TypeInfoPropertyName = "EncryptionConfigurationPlugin")]
[JsonSerializable(typeof(EventRateLimit.Settings), TypeInfoPropertyName = "EventRateLimitSettings")]
[JsonSerializable(typeof(IEnumerable<ClientCertificate>))]
[JsonSerializable(typeof(IEnumerable<Revocation>))]
[JsonSerializable(typeof(ImagePolicyWebhook.Document), TypeInfoPropertyName = "ImagePolicyWebhookDocument")]
[JsonSerializable(typeof(ImagePolicyWebhook.Settings), TypeInfoPropertyName = "ImagePolicyWebhookSettings")]
[JsonSerializable(typeof(IssuanceRecorder.Request))]
[JsonSerializable(typeof(ManifestSettings))]
[JsonSerializable(typeof(NodeSample.Summary))]
[JsonSerializable(typeof(PodNodeSelector.Settings), TypeInfoPropertyName = "PodNodeSelectorSettings")]
[JsonSerializable(typeof(PodSecurityConfiguration.Document), TypeInfoPropertyName = "PodSecurityConfigurationDocument")]
[JsonSerializable(typeof(PodTolerationRestriction.Settings), TypeInfoPropertyName = "PodTolerationRestrictionSettings")]
[JsonSerializable(typeof(QuotaConfiguration))]
[JsonSerializable(typeof(RequestTracing.TracingConfiguration))]
[JsonSerializable(typeof(Revocation))]
internal sealed partial class JsonTypes : JsonSerializerContext
{
    [ModuleInitializer]
    internal static void Register() => GeneratedTypes.Resolver.Add(() => Default);
}
