using System.CommandLine;
using System.Text.Json.Nodes;
using Ballast.Admin;
using Ballast.Admin.HostSets;
using Ballast.Backups;
using Ballast.Backups.History;
using Ballast.Client;
using Ballast.Commands.Etcd;
using k8s.Models;

namespace Ballast.Commands.History;

/// <summary><c>ballast history</c>.</summary>
internal static class HistoryCommand
{
    private const int MaxLimit = 1_000_000;

    public static Command Create()
    {
        var command = new Command(
            "history",
            "Show what changed, when, and by whom. It reads the backups' change log, and needs no cluster."
        ).WithExamples(
            "ballast history -n prod --since 30m",
            "ballast history deployment/web -n prod --diff",
            "ballast history --user alice --target s3://bucket/prod --key backup.key"
        );
        var objects = new ObjectOptions(command);
        var since = new TimeOption(command, "--since", "Only what came after.");
        var until = new TimeOption(command, "--until", "Only up to then.");
        var user = new Option<string?>("--user") { Description = "Only by users with this in their name.", HelpName = "TEXT" };
        var diff = new Option<bool>("--diff") { Description = "Show each field that changed." };
        var limit = new Option<int>("--limit")
        {
            Description = "How many of the last to show.",
            HelpName = "N",
            DefaultValueFactory = _ => 200,
        };
        foreach (var option in (Option[])[user, diff, limit])
            command.Options.Add(option);
        var cluster = BackupClusterOption.AddTo(command);
        var scope = new HostSetSelection(command);
        var target = new BackupTargetSelection(command, scope).WithKey(command);
        var kubeconfig = new KubeconfigOption(command);
        var output = new Output(command);
        command.OnRun(
            async (result, cancel) =>
            {
                using var api = kubeconfig.Connect(result, scope, target);
                var search = new HistorySearch(objects.Of(result))
                {
                    Since = since.Of(result),
                    Until = until.Of(result),
                    User = result.GetValue(user),
                    Limit = result.GetValue(limit) is > 0 and <= MaxLimit and var most
                        ? most
                        : throw new ClusterException($"--limit must be from 1 to {MaxLimit}", 2),
                    // Another target may be another cluster's.
                    LiveDefinitions = token =>
                        api is not null
                            ? DefinitionsAsync(api, token)
                            : DefinitionsAsync(target.Named(result) is null ? scope.Find(result) : null, token),
                    WithDiff = result.GetValue(diff),
                    ShowsSecrets = result.GetValue(objects.ShowSecrets),
                };
                return await target.WithStoreAsync(result, async store =>
                {
                    var uid = result.GetValue(cluster)
                        ?? (
                            await (api is null ? target.OwnerAsync(result, cancel) : BackupOwner.OfAsync(api, store, named: null, cancel))
                        ).Uid;
                    var timeline = await search.RunAsync(store, uid, cancel);
                    if (output.IsJson(result))
                        Output.WriteJson(timeline);
                    else
                        Print(timeline);
                    return 0;
                });
            }
        );
        return command.WithFileOnAnyControlPlane();
    }

    /// <summary>Null if there is no cluster, or it does not answer at once.</summary>
    private static async Task<List<JsonObject>?> DefinitionsAsync(IHostSet? hosts, CancellationToken cancel)
    {
        if (hosts is null)
            return null;
        using var api = ClientFactory.Create(hosts.Kubeconfig, "ballast");
        return await DefinitionsAsync(api, cancel);
    }

    private static async Task<List<JsonObject>?> DefinitionsAsync(ApiClient api, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(TimeSpan.FromSeconds(10));
        try
        {
            return [.. await api.Resources<V1CustomResourceDefinition>().ListDocumentsAsync(null, limit.Token)];
        }
        catch (Exception away) when (away.IsApiFailure || away is OperationCanceledException)
        {
            cancel.ThrowIfCancellationRequested();
            return null;
        }
    }

    private static void Print(Timeline timeline)
    {
        if (timeline.Entries is [])
            Console.Error.WriteLine($"No change matches. The log goes from {timeline.From:u} to {timeline.Until:u}.");
        else
            DiffTable.Write(
                ["TIME", "REVISION", "ACTION", "NAMESPACE", "OBJECT", "BY", "WHAT"],
                [.. timeline.Entries.Select(entry => (CellsOf(entry), entry.Diff))]
            );
        foreach (var note in timeline.Notes)
            Console.Error.WriteLine($"! {note}");
    }

    /// <summary>With the zone, so that a time can be pasted into <c>--to</c> on any machine.</summary>
    private static string[] CellsOf(HistoryEntry entry) =>
        [
            $"{(entry.RecordedLate ? "<" : "")}{entry.Time.ToLocalTime():yyyy-MM-dd'T'HH:mm:sszzz}".Replace(
                "+00:00",
                "Z",
                StringComparison.Ordinal
            ),
            $"{entry.Revision}",
            entry.Action,
            entry.Namespace,
            entry.Object,
            entry.User ?? (entry.Manager is [_, ..] manager ? $"({manager})" : ""),
            entry.Diff is [_, ..] && entry.Action == "changed" ? "" : entry.Summary,
        ];
}
