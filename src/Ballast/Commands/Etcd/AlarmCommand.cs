using System.CommandLine;
using Ballast.Admin.EtcdQuorum;

namespace Ballast.Commands.Etcd;

/// <summary><c>ballast etcd alarm list|disarm</c>.</summary>
internal static class AlarmCommand
{
    public static Command Create() =>
        new("alarm", "List alarms (NOSPACE, CORRUPT), and clear them once their cause is fixed.") { List(), Disarm() };

    private static Command List()
    {
        var command = new Command("list", "List active alarms.").WithExamples("ballast etcd alarm list");
        var cluster = new HostSetSelection(command);
        var output = new Output(command);
        return command.OnEtcd(cluster, async (etcd, result, cancel) =>
            output.Write(
                result,
                [
                    .. (await new EtcdUpkeep(etcd, TimeProvider.System).AlarmsAsync(cancel)).Select(a => new AlarmRow(
                        a.Member.Called,
                        a.Alarm
                    )),
                ],
                ("MEMBER", a => a.Member),
                ("ALARM", a => a.Alarm)
            )
        );
    }

    private static Command Disarm()
    {
        var command = new Command("disarm", "Clear all alarms.").WithExamples("ballast etcd alarm disarm");
        var cluster = new HostSetSelection(command);
        return command.OnEtcd(cluster, async (etcd, _, cancel) =>
        {
            await new EtcdUpkeep(etcd, TimeProvider.System).DisarmAsync(cancel);
            Console.WriteLine("All alarms are cleared.");
        });
    }

    internal sealed record AlarmRow(string Member, string Alarm);
}
