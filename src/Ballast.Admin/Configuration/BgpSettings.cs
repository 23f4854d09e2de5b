using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Yaml;
using Ballast.ComponentBase.Configuration;

namespace Ballast.Admin.Configuration;

/// <summary>A router that hosts announce their addresses to.</summary>
public sealed record BgpPeer(IPAddress Address, uint Asn)
{
    /// <summary>Only the hosts of this zone peer with it; null for all.</summary>
    public string? Zone { get; init; }

    /// <summary>It is not on a link of the hosts.</summary>
    public bool Multihop { get; init; }

    /// <summary>The file on each host that has the TCP MD5 password; null for none.</summary>
    public string? PasswordFile { get; init; }
}

/// <summary>The field <c>bgp</c>: how the virtual address and those of the pool are announced across routers.</summary>
/// <param name="Asn">The hosts' autonomous system.</param>
public sealed record BgpSettings(uint Asn, IReadOnlyList<BgpPeer> Peers)
{
    public const string Field = "bgp";

    /// <summary>Its key in <c>kubeadm-config</c>. Older builds could not read a ClusterConfiguration with it.</summary>
    public const string Key = "BGP";

    /// <summary>A router that has no BFD is not disturbed by it.</summary>
    public bool Bfd { get; init; } = true;

    /// <param name="zone">A host's; null if it has none.</param>
    public IReadOnlyList<BgpPeer> PeersIn(string? zone) => [.. Peers.Where(peer => peer.Zone is null || peer.Zone == zone)];

    /// <summary>The text under <see cref="Key"/>.</summary>
    public string Render() => YamlWriter.Write(ToJson());

    public JsonObject ToJson() =>
        new()
        {
            ["asn"] = Asn,
            ["bfd"] = Bfd,
            ["peers"] = new JsonArray([.. Peers.Select(ToJson)]),
        };

    /// <summary>Parses the output of <see cref="Render"/>.</summary>
    /// <exception cref="ClusterException">It is damaged.</exception>
    public static BgpSettings? Parse(string text)
    {
        var file = ConfigurationFile.Parse(text, $"ConfigMap kube-system/kubeadm-config, {Key}");
        var read = Read(file.Document());
        file.Check(problems => new ClusterException(problems));
        return read;
    }

    /// <summary>Null if the field is absent. What is wrong is reported to its file.</summary>
    /// <param name="field">The field.</param>
    /// <param name="passwordOf">Where a host finds a peer's <c>passwordFile</c>; null if that is a path on the hosts.</param>
    internal static BgpSettings? Read(ConfigurationField field, Func<IPAddress, ConfigurationField, string?>? passwordOf = null)
    {
        if (!field.IsSet)
            return null;
        List<BgpPeer> peers = [];
        foreach (var entry in field["peers"].Items())
        {
            var peer = ReadPeer(entry, passwordOf ?? ((_, path) => PathOnHosts(path)));
            if (peer is not null && peers.Exists(other => other.Address.Equals(peer.Address) && ShareHosts(other, peer)))
                entry["address"].Refuse($"{peer.Address} is listed twice for the same hosts");
            else if (peer is not null)
                peers.Add(peer);
        }
        if (field["peers"].Items().Count == 0)
            field["peers"].Mistyped("is required: list the routers, like \"- {address: 10.0.1.1, asn: 64500}\"");
        return new(AsnIn(field["asn"]), peers) { Bfd = field["bfd"].Flag() ?? true };

        static bool ShareHosts(BgpPeer one, BgpPeer other) => one.Zone is null || other.Zone is null || one.Zone == other.Zone;
    }

    public bool Equals(BgpSettings? other) => Asn == other?.Asn && Bfd == other.Bfd && Peers.SequenceEqual(other.Peers);

    public override int GetHashCode() => HashCode.Combine(Asn, Peers.Count);

    public override string ToString() => ToJson().ToJsonString();

    private static BgpPeer? ReadPeer(ConfigurationField entry, Func<IPAddress, ConfigurationField, string?> passwordOf)
    {
        var address = entry["address"].Required("10.0.1.1").Length > 0 ? entry["address"].HostAddress() : null;
        var peer = new BgpPeer(address ?? IPAddress.None, AsnIn(entry["asn"]))
        {
            Zone = entry["zone"].Text(),
            Multihop = entry["multihop"].Flag() ?? false,
            PasswordFile = passwordOf(address ?? IPAddress.None, entry["passwordFile"]),
        };
        return address is null ? null : peer;
    }

    private static string? PathOnHosts(ConfigurationField field)
    {
        field.Check(path => path.StartsWith('/') ? [] : ["should be the full path of a file that each host has"]);
        return field.Text();
    }

    private static uint AsnIn(ConfigurationField field)
    {
        var text = field.Required("64512");
        if (!uint.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var asn) || asn is 0 or uint.MaxValue)
            field.Refuse($"is \"{text}\", but should be a number from 1 to {uint.MaxValue - 1}");
        else if (asn == 23456)
            field.Refuse("is 23456, which old routers show in place of a larger number (AS_TRANS): give the real one");
        return asn;
    }

    private static JsonObject ToJson(BgpPeer peer)
    {
        var fields = new JsonObject { ["address"] = $"{peer.Address}", ["asn"] = peer.Asn };
        if (peer.Zone is not null)
            fields["zone"] = peer.Zone;
        if (peer.Multihop)
            fields["multihop"] = true;
        if (peer.PasswordFile is not null)
            fields["passwordFile"] = peer.PasswordFile;
        return fields;
    }
}
