using System.Security.Cryptography.X509Certificates;
using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.Client.Nodes;
using Ballast.ComponentBase.Http;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Phases;

/// <summary>Tells a machine that has moved from a copy of its disk: only the copy finds the original at the address in its files.</summary>
/// <param name="host">As its files describe it.</param>
internal sealed class CloneCheck(Host host)
{
    private const int KubeletPort = 10250;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>Those of static pods, which outlast their kubelet as the other pods do: the load balancer's, and etcd's.</summary>
    private static readonly int[] OtherPorts = [HostBalancer.Port, 2380];

    /// <summary>Null unless this machine has been found to be a clone. It stays one while the original reboots.</summary>
    public static string? VerdictOn(HostPaths paths)
    {
        if (File.Exists(KubeletsRecordOn(paths)))
            return File.ReadAllText(KubeletsRecordOn(paths)).Trim();
        return File.Exists(RecordOn(paths)) && HostIdentity.Address(paths) is { } address && !AddressChange.IsOfThisMachine(address)
            ? File.ReadAllText(RecordOn(paths)).Trim()
            : null;
    }

    /// <summary>Whether that was found before, or the machine has lost its address and the original may run there.</summary>
    public async Task<bool> IsCloneAsync(CancellationToken cancel) =>
        VerdictOn(host.Paths) is not null || (!AddressChange.IsOfThisMachine(host.Address) && await MayRunAsync(cancel));

    /// <summary>Whether the host may still run at its address, be that on this machine or on another.</summary>
    public async Task<bool> MayRunAsync(CancellationToken cancel) => await AskAsync(cancel) != Original.Gone;

    public static void Forget(HostPaths paths)
    {
        AtomicFile.Delete(RecordOn(paths));
        AtomicFile.Delete(KubeletsRecordOn(paths));
    }

    /// <param name="isUnasked">Only an administrator can say that an original which has answered before is gone for good.</param>
    /// <exception cref="ClusterException">The name is, or may be, another machine's.</exception>
    public async Task RefuseAsync(bool isUnasked, CancellationToken cancel)
    {
        var original = AddressChange.IsOfThisMachine(host.Address) ? Original.Gone : await AskAsync(cancel);
        if (original == Original.Answers && VerdictOn(host.Paths) is null)
            AtomicFile.Write(
                RecordOn(host.Paths),
                $"this machine is a clone of {host.Name}, which has answered at {host.Address}\n",
                AtomicFile.Public
            );
        if ((isUnasked || original != Original.Gone) && VerdictOn(host.Paths) is { } verdict)
            throw new ClusterException($"{verdict}, so it starts no pod")
            {
                Hint =
                    $"to make it a new host, {ResetAdvice.For(host.Paths)}, which leaves the cluster alone. "
                    + "To replace a worker that is off for good: ballast rejoin",
            };
        if (original == Original.MayRun)
            throw new ClusterException($"a host runs at {host.Address}, and its kubelet does not say whether it is {host.Name}")
            {
                Hint = "start that kubelet, or switch that machine off",
            };
        Forget(host.Paths);
    }

    /// <summary>Another node may have got the address, so the name in the kubelet's certificate decides.</summary>
    private async Task<Original> AskAsync(CancellationToken cancel)
    {
        bool? hasName = null;
        var trust = ServerTrust.Any.Except(certificate =>
        {
            var name = certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: false);
            // An administrator's own certificate need not name the node.
            hasName =
                name.Split('@') is [var selfSigned, _] ? selfSigned == host.Name
                : name.Split(':') is ["system", "node", var node] ? node == host.Name
                : null;
            return "is all that was wanted";
        });
        using var http = new HttpTransport { Trust = trust }.CreateClient(Timeout);
        await Readyz.AnswersAsync(http, new Uri($"https://{host.Address.WithPort(KubeletPort)}/healthz"), cancel);
        if (hasName is { } isOriginal)
            return isOriginal ? Original.Answers : Original.Gone;
        var ports = await Task.WhenAll(
            OtherPorts.Append(KubeletPort).Select(port => ListeningPort.AnswersAsync(host.Address, port, cancel))
        );
        return ports.Contains(true) ? Original.MayRun : Original.Gone;
    }

    private static string RecordOn(HostPaths paths) => Path.Combine(paths.Settings, "clone");

    /// <summary>A clone that could not reach its original at boot learns of it from the Node's Lease.</summary>
    private static string KubeletsRecordOn(HostPaths paths) => Path.Combine(paths.KubeletData, DuplicateKubelet.FileName);

    private enum Original
    {
        Gone,
        MayRun,
        Answers,
    }
}
