using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using Ballast.ComponentBase.PodEncryption;
using Ballast.Proxy.Kernel;
using Ballast.Proxy.Nodes;
using Microsoft.Extensions.Logging;

namespace Ballast.Proxy.WireGuard;

/// <summary>This node's WireGuard interface, with its key and its peers. Methods throw <see cref="KernelException"/>.</summary>
/// <remarks>The private key is in no file. The interface keeps it while kube-proxy restarts, and a reboot makes a new one.</remarks>
internal sealed class WireGuardDevice(NetworkTools tools, TimeProvider time, ILogger log)
{
    /// <summary>The name of the kernel's interface. That of wireguard-go is longer.</summary>
    public const string Prefix = "ballast.wg";

    private const int PeersPerCommand = 500;

    /// <summary>For an interface that is deleted while the API is down, when no new key could be published.</summary>
    private string? _privateKey;

    public string Name { get; private set; } = Prefix;

    public string? PublicKey { get; private set; }

    /// <summary>By their keys, as <see cref="EnsureAsync"/> has found them.</summary>
    public IReadOnlyDictionary<string, WireGuardPeer> Peers { get; private set; } = new Dictionary<string, WireGuardPeer>();

    public static JsonNode? In(Underlay underlay) => underlay.InterfaceWithPrefix(Prefix);

    /// <returns>Whether anything had to be changed.</returns>
    public async Task<bool> EnsureAsync(Underlay underlay, int mtu, IReadOnlyList<IPAddress> addresses, CancellationToken cancel)
    {
        var link = In(underlay);
        Name = (string?)link?["ifname"] ?? await CreateAsync(cancel);
        var isKeyed = await ReadAsync(cancel);
        if (!isKeyed)
        {
            _privateKey ??= await tools.RunAsync(["wg", "genkey"], cancel);
            await tools.RunAsync(
                ["wg", "set", Name, "listen-port", $"{WireGuardApi.Port}", "private-key", "/dev/stdin"],
                cancel,
                _privateKey
            );
            await ReadAsync(cancel);
        }
        var changes = TunnelLink.Changes(Name, link, mtu, addresses).ToList();
        await tools.BatchAsync("ip", changes, cancel);
        LoosenReversePathFilter();
        return !isKeyed || changes.Count > 0;
    }

    /// <summary>Touches only the peers that differ, so that the others keep their sessions.</summary>
    /// <param name="renewed">The keys of those that lose their session all the same.</param>
    public async Task SetPeersAsync(IReadOnlyCollection<WireGuardPeer> wanted, HashSet<string> renewed, CancellationToken cancel)
    {
        string[][] changes =
        [
            .. Peers.Keys.Except(wanted.Select(peer => peer.PublicKey)).Select(key => new[] { "peer", key, "remove" }),
            .. from peer in wanted
            let present = Peers.GetValueOrDefault(peer.PublicKey)
            let isSame = present is not null && Equals(present.Endpoint, peer.Endpoint) && present.AllowedIPs.SetEquals(peer.AllowedIPs)
            where !isSame || renewed.Contains(peer.PublicKey)
            select renewed.Contains(peer.PublicKey) ? ["peer", peer.PublicKey, "remove", .. peer.Arguments] : peer.Arguments,
        ];
        foreach (var some in changes.Chunk(PeersPerCommand))
            await tools.RunAsync(["wg", "set", Name, .. some.SelectMany(words => words)], cancel);
    }

    /// <summary>
    /// Packets from a node's address arrive here, though the main table routes it elsewhere. WireGuard has checked their source already.
    /// systemd sets its own value on every new interface, a moment later.
    /// </summary>
    public void LoosenReversePathFilter()
    {
        var path = $"/proc/sys/net/ipv4/conf/{Name}/rp_filter";
        try
        {
            tools.Enter(() =>
            {
                if (File.Exists(path) && File.ReadAllText(path) != "2\n")
                    File.WriteAllText(path, "2");
            });
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new KernelException($"cannot set {path}: {failure.Message}");
        }
    }

    /// <summary>wireguard-go ends with its interface.</summary>
    public async Task RemoveAsync(Underlay underlay, CancellationToken cancel)
    {
        if ((string?)In(underlay)?["ifname"] is { } name)
            await tools.RunAsync(["ip", "link", "delete", name], cancel);
        _privateKey = null;
        PublicKey = null;
    }

    /// <returns>Whether it has a key and its port.</returns>
    private async Task<bool> ReadAsync(CancellationToken cancel)
    {
        var dump = await tools.RunAsync(["wg", "show", Name, "dump"], cancel);
        var lines = dump.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split('\t')).ToList();
        Peers = lines.Skip(1).Select(fields => WireGuardPeer.Parse(fields, time.GetUtcNow())).ToDictionary(peer => peer.PublicKey);
        if (lines is not [[not "(none)" and var secret, var published, var port, ..], ..])
            return false;
        _privateKey = secret;
        PublicKey = published;
        return port == $"{WireGuardApi.Port}";
    }

    private async Task<string> CreateAsync(CancellationToken cancel)
    {
        try
        {
            await tools.RunAsync(["ip", "link", "add", Prefix, "type", "wireguard"], cancel);
            return Prefix;
        }
        catch (KernelException lacking) when (lacking.Message.Contains("Unknown device type", StringComparison.Ordinal))
        {
            try
            {
                return await StartInUserspaceAsync(cancel);
            }
            catch (KernelException failure)
            {
                throw new KernelException($"the kernel has no module wireguard, and wireguard-go does not start ({failure.Message})");
            }
        }
    }

    private async Task<string> StartInUserspaceAsync(CancellationToken cancel)
    {
        // Its control socket is named after the interface, in a folder that the hosts of "up" share.
        var space = tools.Inside(() => new FileInfo("/proc/thread-self/ns/net").LinkTarget!);
        var name = $"{Prefix}{ulong.Parse(space.Split('[', ']')[1], CultureInfo.InvariantCulture) & 0xfffff:x5}";
        // The kubelet would end it with kube-proxy, by its process group or by the first variable. With the second it keeps our pipes.
        await tools.RunAsync(["env", "-u", "BALLAST_CONTAINER_ID", "-u", "LOG_LEVEL", "setsid", "--wait", "wireguard-go", name], cancel);
        log.LogWarning("The kernel has no module wireguard: using wireguard-go, which is slower");
        return name;
    }
}
