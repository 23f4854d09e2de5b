using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Hosts;

/// <summary>Commands as doctor and the runbooks give them, on a machine without a cluster of <c>up</c>.</summary>
public sealed class BareCommandTests
{
    [Fact]
    public async Task Without_a_cluster_of_up_commands_mean_this_machine()
    {
        const string Script = """
            mount -t tmpfs none /var/lib
            mkdir /var/lib/upper /var/lib/work
            mount -t overlay -o lowerdir=/etc,upperdir=/var/lib/upper,workdir=/var/lib/work none /etc
            for phase in certs kubeconfig; do
              $0 init phase $phase --node-name cp1 --apiserver-advertise-address 192.0.2.1 --control-plane-endpoint 192.0.2.1 >&2
            done
            $0 certs check-expiration
            $0 certs renew apiserver
            $0 kubeconfig
            ! $0 certs renew apiserver --host cp2
            """;

        var result = (await Shell.RunAsync("unshare", ["--mount", "sh", "-ec", Script, TestCluster.Program])).MustSucceed();

        Assert.Contains(result.Lines, line => line.Contains("apiserver-kubelet-client", StringComparison.Ordinal));
        Assert.Equal([$"{Environment.MachineName}: apiserver renewed", "/etc/kubernetes/admin.conf"], result.Lines[^2..]);
        Assert.Contains("cp2 cannot be reached from here", result.Error, StringComparison.Ordinal);
    }
}
