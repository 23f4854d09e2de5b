using System.Net;
using Ballast.Admin.Setup;

namespace Ballast.Drills.Stages;

/// <summary>What the scenarios of lost nodes need of a cluster.</summary>
internal static class NodeFailures
{
    extension(Stage stage)
    {
        public async Task RequireDeadNodeEvictionAsync()
        {
            stage.RequireHostsThatVanish();
            var cluster = await ClusterObjects.ConfigurationAsync(stage.Target.Api, stage.Cancel);
            Stage.Require(cluster.EvictDeadNodes == true, "it needs evictDeadNodes: true in the cluster's configuration");
        }

        /// <summary>The kernel answers for a loopback address, whatever has become of its host.</summary>
        public void RequireHostsThatVanish() =>
            Stage.Require(
                !stage.Target.Layout.Hosts.Any(host => IPAddress.TryParse(host.Address, out var address) && IPAddress.IsLoopback(address)),
                "it needs hosts in network namespaces"
            );
    }
}
