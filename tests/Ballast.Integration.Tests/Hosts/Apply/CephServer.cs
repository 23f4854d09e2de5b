using System.Text.Json.Nodes;
using Ballast.Integration.Tests.Hosts.Platforms;

namespace Ballast.Integration.Tests.Hosts.Apply;

/// <summary>This machine's Ceph on the router, with which it ends: a monitor, an OSD in memory and a metadata server.</summary>
internal sealed class CephServer(SshDatacenter laptop)
{
    public const string FileSystem = "records";

    private const string Prepare = $"""
        mkdir -p ceph/osd; cd ceph
        id=$(cat /proc/sys/kernel/random/uuid)
        cat >ceph.conf <<END
        [global]
        fsid = $id
        mon host = {RoutedNetwork.Router}
        public addr = {RoutedNetwork.Router}
        keyring = $PWD/keyring
        run dir = $PWD
        crash dir = $PWD
        log file = $PWD/\$name.log
        mon cluster log file = $PWD/cluster.log
        mon data = $PWD/mon
        osd data = $PWD/osd
        osd objectstore = memstore
        osd pool default size = 1
        END
        ceph-authtool --create-keyring keyring --gen-key -n mon. --cap mon 'allow *'
        for name in client.admin osd.0 mds.a; do
          ceph-authtool keyring --gen-key -n $name --cap mon 'allow *' --cap osd 'allow *' --cap mds 'allow *'
        done
        ceph-mon -c ceph.conf -i a --mkfs
        """;

    private const string Create = $"""
        export CEPH_CONF=ceph/ceph.conf
        id=$(cat /proc/sys/kernel/random/uuid)
        ceph osd create $id
        ceph-osd -i 0 --mkfs --osd-uuid $id
        for pool in metadata data; do ceph osd pool create $pool 1; done
        ceph fs new {FileSystem} metadata data
        """;

    /// <returns>The key of the user <c>writer</c>.</returns>
    public async Task<string> StartAsync()
    {
        await laptop.MustAsync(Prepare);
        Start("ceph-mon", "a");
        await laptop.MustAsync(Create);
        Start("ceph-osd", "0");
        Start("ceph-mds", "a");
        await CephAsync($"fs authorize {FileSystem} client.writer / rw");
        return await CephAsync("auth get-key client.writer");
    }

    /// <summary>The hosts with a session. One that has gone without an unmount keeps it for a minute or more.</summary>
    public async Task<string[]> ClientsAsync() =>
        [.. JsonNode.Parse(await CephAsync("daemon mds.a session ls"))!.AsArray().Select(s => (string)s!["client_metadata"]!["hostname"]!)];

    private Task<string> CephAsync(string arguments) => laptop.MustAsync($"CEPH_CONF=ceph/ceph.conf ceph {arguments}");

    private void Start(string daemon, string id) =>
        laptop.Site.Network.Start(daemon, "-f", "-c", $"{laptop.Folder}/ceph/ceph.conf", "-i", id);
}
