using Ballast.Admin.Hosts;
using Ballast.Drills.Stages;

namespace Ballast.Drills.Scenarios;

internal sealed class EtcdDataLost()
    : EtcdDataDamaged("etcd-data-lost", "A member's data is deleted while its host runs. The host gives itself a new member.")
{
    private protected override void Damage(Stage stage, Host host)
    {
        stage.Fault($"delete the etcd data of {host.Name}, and kill its etcd");
        Directory.Delete(EtcdDataFolders.DataIn(host.Paths.EtcdData), recursive: true);
    }
}
