using System.CommandLine;
using Ballast.Admin.EtcdQuorum;

namespace Ballast.Commands.Etcd;

/// <summary><c>ballast etcd move-leader</c>.</summary>
internal static class MoveLeaderCommand
{
    public static Command Create()
    {
        var command = new Command("move-leader", "Transfer the leadership to another member, without an election timeout.").WithExamples(
            "ballast etcd move-leader control-plane-2"
        );
        var member = new Argument<string>("MEMBER") { Description = "The new leader's name, id or address." };
        command.Arguments.Add(member);
        var cluster = new HostSetSelection(command);
        return command.OnEtcd(cluster, async (etcd, result, cancel) =>
        {
            var leader = await new EtcdUpkeep(etcd, TimeProvider.System).MoveLeaderAsync(result.GetValue(member)!, cancel);
            Console.WriteLine($"{leader.Called} is the leader.");
        });
    }
}
