using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.Laboratory.Network;

namespace Ballast.Laboratory.Clusters;

/// <summary>Tears down a cluster: every process on every host, then its directory. Also works on a partial or missing cluster.</summary>
public sealed class ClusterDown(ClusterDirectory directory, ISteps steps, TimeProvider time)
{
    /// <summary>How long a component may take to exit gracefully.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    /// <param name="keepData">Leave the folder: <c>up</c> brings the same cluster back.</param>
    /// <param name="cancel">Cancels the operation; a later <c>down</c> continues from there.</param>
    /// <returns>False if there was nothing to tear down.</returns>
    public async Task<bool> RunAsync(bool keepData, CancellationToken cancel)
    {
        if (!Directory.Exists(directory.Path))
            return false;
        using (directory.LockWhileRestoring())
        {
            var hosts = directory.HostFolders().Select(paths => new HostProcesses(paths)).ToArray();
            await steps.RunAsync(
                "Stop the hosts",
                async token =>
                {
                    // Stop gracefully if the data is kept. Otherwise there is nothing to protect.
                    await Task.WhenAll(hosts.Select(h => keepData ? h.StopAsync(Grace, time, token) : h.KillAsync(time, token)));
                    return $"{hosts.Length} stopped";
                },
                cancel
            );
            if (SubnetClaims.OfThisMachine().Of(directory.Path) is { } subnet)
                ClusterNetwork.Remove(subnet);
            if (!keepData)
            {
                await steps.RunAsync(
                    "Delete the data",
                    _ =>
                    {
                        directory.Delete();
                        return Task.FromResult(directory.Path);
                    },
                    cancel
                );
            }
        }
        SubnetClaims.OfThisMachine().Release(directory.Path);
        return true;
    }
}
