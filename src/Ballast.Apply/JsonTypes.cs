using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.HostSets;
using Ballast.Admin.Prerequisites;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Rotations;
using Ballast.Admin.Status;
using Ballast.ApiMachinery.Serialization;
using Ballast.Apply.Agent;
using Ballast.Apply.Charts;
using Ballast.Apply.Drains;
using Ballast.Apply.Facts;
using Ballast.Apply.Faults;
using Ballast.Apply.Operations;
using Ballast.Apply.Revocations;
using Ballast.Backups.Restore;
using Ballast.ComponentBase.Revocations;
using Ballast.Monitoring.Doctor;

namespace Ballast.Apply;

[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(ApiServerNeeds))]
[JsonSerializable(typeof(AppliedFile))]
[JsonSerializable(typeof(BackupVerdict))]
[JsonSerializable(typeof(CertificateInventory))]
[JsonSerializable(typeof(ClientCertificate[]))]
[JsonSerializable(typeof(ClusterFacts))]
[JsonSerializable(typeof(ClusterHealth))]
[JsonSerializable(typeof(ClusterStatus))]
[JsonSerializable(typeof(CommandMessage))]
[JsonSerializable(typeof(Diagnosis))]
[JsonSerializable(typeof(DrainForecast[]))]
[JsonSerializable(typeof(EtcdHostFacts[]))]
[JsonSerializable(typeof(FaultAnswer))]
[JsonSerializable(typeof(FaultRequest))]
[JsonSerializable(typeof(HostFacts))]
[JsonSerializable(typeof(IEnumerable<ClientCertificate>))]
[JsonSerializable(typeof(IReadOnlyList<EndpointAddress>))]
[JsonSerializable(typeof(IReadOnlyList<PortAnswer>))]
[JsonSerializable(typeof(IReadOnlyList<ReleaseName>))]
[JsonSerializable(typeof(IngressState))]
[JsonSerializable(typeof(IssuedKubeconfig))]
[JsonSerializable(typeof(JoinTicket))]
[JsonSerializable(typeof(MachineCertificates.Row[]))]
[JsonSerializable(typeof(MachineImages.Listed), TypeInfoPropertyName = "MachineImagesListed")]
[JsonSerializable(typeof(MachineImages.Listed[]), TypeInfoPropertyName = "MachineImagesListedArray")]
[JsonSerializable(typeof(MachineSnapshots.Listed), TypeInfoPropertyName = "MachineSnapshotsListed")]
[JsonSerializable(typeof(MachineSnapshots.Listed[]), TypeInfoPropertyName = "MachineSnapshotsListedArray")]
[JsonSerializable(typeof(ManifestOutcome))]
[JsonSerializable(typeof(MemberStatus[]))]
[JsonSerializable(typeof(NodeMetadata))]
[JsonSerializable(typeof(PendingUpdates))]
[JsonSerializable(typeof(RemainingAccess))]
[JsonSerializable(typeof(Request))]
[JsonSerializable(typeof(RestoreJournal))]
[JsonSerializable(typeof(RestorePlan))]
[JsonSerializable(typeof(Revocation[]))]
[JsonSerializable(typeof(RotationState))]
[JsonSerializable(typeof(SharedKeys[]))]
[JsonSerializable(typeof(StoreFacts))]
[JsonSerializable(typeof(TurnBaseline))]
internal sealed partial class JsonTypes : JsonSerializerContext
{
    [ModuleInitializer]
    internal static void Register() => GeneratedTypes.Resolver.Add(() => Default);
}
