using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Yaml;
using Ballast.ComponentBase.Configuration;

namespace Ballast.ComponentBase.VirtualAddresses;

/// <summary>The field <c>loadBalancerServices</c>: whether Services of type LoadBalancer get an address, and which.</summary>
/// <param name="Enabled">False leaves them to MetalLB or a cloud.</param>
/// <param name="Pool">Empty for the nodes' own addresses.</param>
public sealed record LoadBalancerServices(bool Enabled, IReadOnlyList<AddressRange> Pool)
{
    public const string Field = "loadBalancerServices";

    /// <summary>
    /// Its key in <c>kubeadm-config</c>. It stands beside the ClusterConfiguration, which older builds can then still read.
    /// </summary>
    public const string Key = nameof(LoadBalancerServices);

    /// <summary>The text under <see cref="Key"/>.</summary>
    public string Render() => YamlWriter.Write(ToJson());

    public JsonObject ToJson() =>
        new() { ["enabled"] = Enabled, ["pool"] = new JsonArray([.. Pool.Select(range => (JsonNode)$"{range}")]) };

    /// <summary>Parses the output of <see cref="Render"/>.</summary>
    /// <param name="text">The text.</param>
    /// <param name="failure">Makes the exception for what is wrong with it.</param>
    public static LoadBalancerServices? Parse(string text, Func<string, Exception> failure)
    {
        var file = ConfigurationFile.Parse(text, $"ConfigMap kube-system/kubeadm-config, {Key}");
        var read = Read(file.Document());
        file.Check(failure);
        return read;
    }

    /// <summary>Null if the field says nothing. What is wrong is reported to its file.</summary>
    public static LoadBalancerServices? Read(ConfigurationField field)
    {
        var enabled = field["enabled"].Flag();
        var pool = new List<AddressRange>();
        foreach (var entry in field["pool"].Items())
        {
            var text = entry.Text() ?? "";
            if (AddressRange.Parse(text) is { } range)
                pool.Add(range);
            else
                entry.Refuse($"is \"{text}\", but should be {AddressRange.Forms}");
        }
        return enabled is null && pool.Count == 0 ? null : new(enabled ?? true, pool);
    }

    public bool Equals(LoadBalancerServices? other) => Enabled == other?.Enabled && Pool.SequenceEqual(other.Pool);

    public override int GetHashCode() => HashCode.Combine(Enabled, Pool.Count);
}
