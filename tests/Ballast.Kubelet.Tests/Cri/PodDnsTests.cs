using Ballast.Kubelet.Runtimes.Cri;

namespace Ballast.Kubelet.Tests.Cri;

public sealed class PodDnsTests
{
    [Theory]
    [InlineData("127.0.0.53", "192.0.2.1", "192.0.2.1")]
    [InlineData("127.0.0.53", null, "127.0.0.53")]
    [InlineData("192.0.2.2", "192.0.2.1", "192.0.2.2")]
    public void Pods_get_the_servers_behind_the_stub_of_systemd(string machine, string? behindStub, string server)
    {
        using var folder = new TempFolder();
        File.WriteAllText(folder["machine"], $"# A comment\nnameserver {machine}\n");
        if (behindStub is not null)
            File.WriteAllText(folder["systemd"], $"nameserver {behindStub}\n");
        var pod = Build.Pod(isStatic: false);
        pod.Spec.DnsPolicy = "Default";

        var dns = new PodDns(["10.96.0.10"], "cluster.local", folder["machine"]) { SystemdFile = folder["systemd"] }.For(pod);

        Assert.Equal([server], dns.Servers);
    }
}
