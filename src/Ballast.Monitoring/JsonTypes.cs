using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Ballast.ApiMachinery.Serialization;
using Ballast.Client;
using Ballast.Monitoring.Dashboard;
using Ballast.Monitoring.Dashboard.Content;
using Ballast.Monitoring.Prometheus;

namespace Ballast.Monitoring;

[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(AlertProof.Report))]
[JsonSerializable(typeof(AlertmanagerConfiguration.Receiver[]))]
[JsonSerializable(typeof(AlertmanagerConfiguration.Route))]
[JsonSerializable(typeof(DashboardHandler.Update))]
[JsonSerializable(typeof(Item[]))]
[JsonSerializable(typeof(MonitorSetup))]
[JsonSerializable(typeof(Page))]
[JsonSerializable(typeof(ResourceList<JsonObject>))]
[JsonSerializable(typeof(RuleFile))]
internal sealed partial class JsonTypes : JsonSerializerContext
{
    [ModuleInitializer]
    internal static void Register() => GeneratedTypes.Resolver.Add(() => Default);
}
