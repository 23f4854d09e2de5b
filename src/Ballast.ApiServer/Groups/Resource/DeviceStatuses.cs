using System.Text.Json.Nodes;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Resource;

/// <summary>What drivers report about the devices of a claim, in <c>status.devices</c> (KEP-4817).</summary>
internal static class DeviceStatuses
{
    private const int MaxConditions = 8;
    private const int MaxAddresses = 16;

    /// <summary>Whoever deallocates a claim need not know of the reports.</summary>
    public static void DropDeallocated(JsonObject? status, JsonObject? old)
    {
        var gone = Allocated(old).Except(Allocated(status)).ToHashSet();
        (status.Node("devices") as JsonArray)?.RemoveAll(device => gone.Contains(IdOf(device as JsonObject)));
    }

    public static void Check(Field status)
    {
        var allocated = Allocated(status.Object).ToHashSet();
        var seen = new HashSet<(string, string, string, string)>();
        foreach (var device in status["devices"].Items)
        {
            var id = IdOf(device.Object);
            var name = device["device"].At(device.Path);
            if (!allocated.Contains(id))
                name.Invalid("must be an allocated device in the claim");
            if (!seen.Add(id))
                name.Duplicate();
            device["conditions"].MaxItems(MaxConditions);
            device["conditions"].Conditions();
            if (device["data"].IsPresent)
                device["data"].DriverData();
            CheckNetwork(device["networkData"]);
        }
    }

    private static void CheckNetwork(Field network)
    {
        network["interfaceName"].MaxLength(256);
        network["hardwareAddress"].MaxLength(128);
        network["ips"].MaxItems(MaxAddresses);
        network["ips"].UniqueTexts();
        foreach (var address in network["ips"].Items)
            address.InterfaceAddress();
    }

    private static IEnumerable<(string, string, string, string)> Allocated(JsonObject? status) =>
        status.Objects("allocation", "devices", "results").Select(IdOf);

    private static (string, string, string, string) IdOf(JsonObject? device) =>
        (device.Text("driver"), device.Text("pool"), device.Text("device"), device.Text("shareID"));
}
