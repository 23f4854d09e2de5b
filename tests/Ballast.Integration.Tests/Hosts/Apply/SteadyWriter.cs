using Ballast.Integration.Tests.Clusters;
using Ballast.Integration.Tests.Hosts.Platforms;

namespace Ballast.Integration.Tests.Hosts.Apply;

/// <summary>
/// Creates a ConfigMap every second through the endpoint, and notes those that were acknowledged. It has a bootstrap token and checks no
/// certificate, so that it outlives the CAs.
/// </summary>
internal sealed class SteadyWriter(SshDatacenter laptop)
{
    private const string Token = "writer.0123456789abcdef";

    private const string Loop = """
        cd "$1"; i=0
        while sleep 1 && [ ! -e stop ]; do
          i=$((i + 1))
          curl -fsk -m 5 -o /dev/null -H "Authorization: Bearer $2" -H 'Content-Type: application/json' \
            -d "{\"metadata\":{\"name\":\"write-$i\"}}" "https://$3:6443/api/v1/namespaces/default/configmaps" &&
            echo "configmap/write-$i" >>acknowledged || echo $i >>refused
        done
        """;

    public string[] Acknowledged => Lines("acknowledged");

    public int Failed => Lines("refused").Length;

    public async Task StartAsync(DebianMachine controlPlane, string endpoint = Laptop.VirtualAddress)
    {
        await controlPlane.MustAsync($"ballast token create {Token}");
        await laptop.KubectlAsync("create clusterrolebinding writer --clusterrole cluster-admin --user system:bootstrap:writer");
        laptop.Site.Network.Start("sh", "-c", Loop, "sh", laptop.Folder, Token, endpoint);
        await WritesAsync();
    }

    /// <summary>Waits for the next acknowledgement, and then finds all of them in the cluster.</summary>
    public async Task HasLostNothingAsync()
    {
        await WritesAsync();
        var acknowledged = Acknowledged;
        Assert.Empty(acknowledged.Except((await laptop.KubectlAsync("get configmaps -o name")).Split('\n')));
        laptop.Site.Print($"{acknowledged.Length} writes were acknowledged and are there; {Failed} failed");
    }

    private Task WritesAsync()
    {
        var before = Acknowledged.Length;
        return TestCluster.EventuallyAsync(() => Task.FromResult(Acknowledged.Length > before), Laptop.Timeout, "a write is acknowledged");
    }

    private string[] Lines(string name) =>
        Path.Combine(laptop.Folder, name) is var file && File.Exists(file) ? File.ReadAllLines(file) : [];
}
