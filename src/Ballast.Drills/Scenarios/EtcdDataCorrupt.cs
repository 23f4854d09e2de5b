using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Linux;
using Ballast.Drills.Stages;
using Microsoft.Win32.SafeHandles;

namespace Ballast.Drills.Scenarios;

internal sealed class EtcdDataCorrupt()
    : EtcdDataDamaged(
        "etcd-data-corrupt",
        "A member's database or log is overwritten in part while its host runs. The host gives itself a new member."
    )
{
    private const int Page = 4096;

    private protected override void Damage(Stage stage, Host host)
    {
        var data = EtcdDataFolders.DataIn(host.Paths.EtcdData);
        var (file, from, length) =
            stage.Random.Next(2) == 0
                ? (Path.Combine(data, "snap/db"), 0, 2 * Page)
                : (Directory.GetFiles(Path.Combine(data, "wal"), "*.wal").Max(StringComparer.Ordinal)!, 16, Page);
        stage.Fault($"overwrite {length} bytes of {Path.GetRelativePath(data, file)} on {host.Name}, and kill its etcd");
        var noise = new byte[length];
        stage.Random.NextBytes(noise);
        // etcd holds a lock on the database, which .NET would ask for too.
        using var handle = new SafeFileHandle(Libc.Open(file, Libc.O_WRONLY), ownsHandle: true);
        RandomAccess.Write(handle, noise, from);
    }
}
