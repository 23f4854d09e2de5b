using Ballast.Admin.Hosts;

namespace Ballast.Admin.Manifests;

/// <summary>The static pod beside a witness's etcd, which hands the leadership on.</summary>
internal static class WitnessManifest
{
    public static StaticPod Of(Host host) =>
        new(
            EtcdHostRole.WitnessComponent,
            $"ballast/{EtcdHostRole.WitnessComponent}:{BallastVersion.Text}",
            [
                EtcdHostRole.WitnessComponent,
                $"--etcd-server=https://{host.Address.WithPort(2379)}",
                $"--etcd-cafile={host.Paths.Pki("etcd/ca.crt")}",
                $"--etcd-certfile={host.Paths.Pki("etcd/healthcheck-client.crt")}",
                $"--etcd-keyfile={host.Paths.Pki("etcd/healthcheck-client.key")}",
            ],
            "10m"
        )
        {
            // It serves nothing, and each of its calls has a timeout.
            Liveness = null,
            HostPaths = new Dictionary<string, string> { ["etcd-certs"] = host.Paths.Pki("etcd") },
        };
}
