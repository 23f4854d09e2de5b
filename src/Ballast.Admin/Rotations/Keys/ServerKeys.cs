using System.Net;
using Ballast.Admin.Certificates.Rotation;
using Ballast.Admin.HostSets;
using Ballast.Admin.Manifests;
using Ballast.Admin.Status;
using Ballast.Client;
using Ballast.ComponentBase.Waiting;
using k8s.Models;

namespace Ballast.Admin.Rotations.Keys;

/// <summary>Asks every API server what it has loaded.</summary>
internal sealed class ServerKeys(IHostSet hostSet, ApiClient api, TimeProvider time)
{
    /// <summary>Long enough for the restart that a killed run has begun.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(45);

    private async Task<Dictionary<IPAddress, string>> ListAsync(CancellationToken cancel) =>
        ApiServerAddresses.Of(
            (await api.Resources<V1Node>().ListAsync(new(LabelSelector: NodeRoles.ControlPlaneLabel), cancel)).Items,
            await api.Resources<V1EndpointSlice>().FindAsync("default", "kubernetes", cancel),
            unknown => throw new ClusterException(unknown)
        );

    /// <summary>Waits until all answer, and all have what they should.</summary>
    /// <param name="isLoaded">Gets a host's name, and its server's answer.</param>
    /// <exception cref="ClusterException">Names a host that is off, too old, or lacks a key.</exception>
    public async Task<KeysReport[]> AwaitAsync(Func<string, KeysReport, bool> isLoaded, CancellationToken cancel) =>
        await Task.WhenAll((await ListAsync(cancel)).Select(server => AwaitAsync(server.Value, server.Key, isLoaded, cancel)));

    private async Task<KeysReport> AwaitAsync(
        string host,
        IPAddress address,
        Func<string, KeysReport, bool> isLoaded,
        CancellationToken cancel
    )
    {
        using var server = ClientFactory.CreateDirect(hostSet.Kubeconfig, new(address, ApiServerPort.On(hostSet.First)), "ballast");
        var poll = new Poll(TimeSpan.FromSeconds(1), Timeout, time);
        ClusterException failure;
        do
        {
            try
            {
                var report = await Probe.RunAsync(token => server.FindAsync<KeysReport>(KeysReport.Path, token), time, cancel)
                    ?? throw new ClusterException($"the API server of {host} is too old for this, or is not Ballast's")
                    {
                        Hint = "upgrade or adopt that host first",
                    };
                if (isLoaded(host, report))
                    return report;
                failure = new($"the API server of {host} has not loaded the new key {poll.Within}")
                {
                    Hint = "its log says why. If its files were replaced meanwhile, run the same command with --restart",
                };
            }
            catch (Exception unavailable) when (unavailable.IsApiFailure)
            {
                failure = new($"a rotation needs every API server, and that of {host} does not answer: {unavailable.ApiMessage}")
                {
                    Hint = "bring that host back, or remove it from the cluster; then run the same command again",
                };
            }
        } while (await poll.NextAsync(cancel));
        throw failure;
    }
}
