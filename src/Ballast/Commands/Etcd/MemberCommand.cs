using System.CommandLine;
using System.Globalization;
using Ballast.Admin.EtcdQuorum;

namespace Ballast.Commands.Etcd;

/// <summary><c>ballast etcd member list|add|remove|promote|replace</c>.</summary>
internal static class MemberCommand
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    public static Command Create() =>
        new("member", "List, add, remove, promote and replace members.") { List(), Add(), Remove(), Promote(), ReplaceCommand.Create() };

    private static Command List()
    {
        var command = new Command("list", "List all members, with their health.").WithExamples(
            "ballast etcd member list",
            "ballast etcd member list -o json"
        );
        var cluster = new HostSetSelection(command);
        var output = new Output(command);
        return command.OnEtcd(cluster, async (etcd, result, cancel) =>
            output.Write(
                result,
                await new EtcdMembership(etcd, TimeProvider.System).ListAsync(cancel),
                ("ID", m => m.Id),
                ("NAME", m => m.Name),
                ("PEER URL", m => m.PeerUrl),
                ("CLIENT URL", m => m.ClientUrl),
                ("VOTE", m => m.Learner ? "learner" : "yes"),
                ("HEALTHY", m => m.Healthy ? "yes" : "no"),
                ("LEADER", m => m.Leader ? "yes" : ""),
                ("VERSION", m => m.Version),
                ("REVISION", m => m.Revision.ToString(CultureInfo.InvariantCulture)),
                ("SIZE", m => $"{m.DatabaseBytes >> 10}Ki")
            )
        );
    }

    private static Command Add()
    {
        var command = new Command("add", "Add a member as a learner: it has no vote until it is promoted.").WithExamples(
            "ballast etcd member add https://127.0.10.14:2380"
        );
        var cluster = new HostSetSelection(command);
        var url = new Argument<string>("PEER-URL") { Description = "The URL where the other members reach it." };
        url.Validators.Add(result =>
        {
            if (
                !Uri.TryCreate(result.GetValueOrDefault<string>(), UriKind.Absolute, out var uri)
                || uri.Scheme is not ("https" or "http")
                || uri.IsDefaultPort
            )
                result.AddError($"\"{result.GetValueOrDefault<string>()}\" is not a peer URL, like https://127.0.10.14:2380");
        });
        command.Arguments.Add(url);
        return command.OnEtcd(cluster, async (etcd, result, cancel) =>
        {
            var added = await new EtcdMembership(etcd, TimeProvider.System).AddAsync(result.GetValue(url)!, cancel);
            Console.WriteLine($"{EtcdMembership.Text(added.Id)} is now a member{(added.IsLearner ? ", as a learner" : "")}.");
            if (added.IsLearner)
                Console.WriteLine(
                    "Start it with --initial-cluster-state=existing, then: ballast etcd member promote "
                        + $"{EtcdMembership.Text(added.Id)}"
                );
        });
    }

    private static Command Remove()
    {
        var command = new Command("remove", "Remove a member for good. Refused if the others would have no quorum.").WithExamples(
            "ballast etcd member remove control-plane-3"
        );
        var (cluster, member) = Selection(command);
        return command.OnEtcd(cluster, async (etcd, result, cancel) =>
        {
            // Refused for externally managed members, because a removed member exits.
            _ = cluster.Of(result).EtcdHosts;
            var which = result.GetValue(member)!;
            var time = TimeProvider.System;
            await new UnresponsiveMember(etcd, new ConsoleSteps(time), time).WaitUntilRemovableAsync(which, cancel);
            var removed = await new EtcdMembership(etcd, time).RemoveAsync(which, cancel);
            Console.WriteLine($"{removed.Called} ({removed.Id}) is no longer a member.");
        });
    }

    private static Command Promote()
    {
        var command = new Command("promote", "Wait until a learner has caught up, and give it a vote.").WithExamples(
            "ballast etcd member promote 8e9e05c52164694d"
        );
        var (cluster, member) = Selection(command);
        return command.OnEtcd(cluster, async (etcd, result, cancel) =>
        {
            var membership = new EtcdMembership(etcd, TimeProvider.System);
            var found = EtcdMembership.Find(await membership.ListAsync(cancel), result.GetValue(member)!);
            await membership.PromoteAsync(EtcdMembership.IdOf(found), Timeout, cancel);
            Console.WriteLine($"{found.Called} now has a vote.");
        });
    }

    private static (HostSetSelection, Argument<string>) Selection(Command command)
    {
        var cluster = new HostSetSelection(command);
        var member = new Argument<string>("MEMBER") { Description = "Its name, its id, or its peer URL." };
        command.Arguments.Add(member);
        return (cluster, member);
    }
}
