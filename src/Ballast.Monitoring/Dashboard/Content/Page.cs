using Ballast.Monitoring.Dashboard.Sources;
using Ballast.Monitoring.Doctor;

namespace Ballast.Monitoring.Dashboard.Content;

internal enum Health
{
    Ok,
    Neutral,
    Warning,
    Down,
}

/// <summary>A command, and what it is for.</summary>
internal sealed record Help(string Purpose, string Command);

/// <summary>One thing on the page. Selecting it shows its detail and its commands.</summary>
/// <param name="Id">Stable while the thing exists, so that it keeps the keyboard's focus.</param>
/// <param name="Label">Its name.</param>
/// <param name="Health">Its color and symbol.</param>
/// <param name="Text">Its state in a few words.</param>
/// <param name="Help">The most useful command first.</param>
internal sealed record Item(string Id, string Label, Health Health, string Text, IReadOnlyList<Help> Help)
{
    /// <summary>A second line.</summary>
    public string? Note { get; init; }

    /// <summary>Shown only when it is selected.</summary>
    public string? Detail { get; init; }

    public bool Leads { get; init; }

    /// <summary>The browser shows it as an age.</summary>
    public DateTimeOffset? Since { get; init; }

    public IReadOnlyList<Rate?>? Rates { get; init; }

    /// <summary>The health of each member, for a part of the failure budget.</summary>
    public IReadOnlyList<bool>? Members { get; init; }

    public IReadOnlyList<Item>? Children { get; init; }
}

/// <summary>Everything that the browser shows. All judging happens here; the script only draws.</summary>
/// <param name="Cluster">The cluster's name.</param>
/// <param name="Sections">The items of each element of the page, by the element's id.</param>
internal sealed record Page(string Cluster, IReadOnlyDictionary<string, Item[]> Sections)
{
    private static readonly string[] Alarming =
    [
        "endpoint",
        "fronts",
        "planes",
        "stores",
        "workers",
        "etcd",
        "leases",
        "certificates",
        "backups",
        "remediations",
    ];

    public static Page Of(ClusterView view, Remedies remedies, DateTimeOffset now)
    {
        var runbook = new Runbook(remedies);
        var hosts = new HostItems(view, runbook);
        var panels = new PanelItems(view, runbook, now);
        var sections = new Dictionary<string, Item[]>
        {
            ["parts"] = [.. panels.Parts()],
            ["endpoint"] = [hosts.Endpoint()],
            ["fronts"] = [.. hosts.Of("load-balancer")],
            ["planes"] = [.. hosts.Of("control-plane")],
            ["stores"] = [.. hosts.Of("etcd"), .. hosts.Of("witness")],
            ["workers"] = [.. hosts.Of("worker")],
            ["servers"] = [.. panels.ApiServers()],
            ["etcd"] = [.. panels.Etcd()],
            ["leases"] = [.. panels.Leases()],
            ["backends"] = [.. panels.Backends()],
            ["certificates"] = [.. panels.Certificates()],
            ["backups"] = [panels.Backup(), .. panels.ChangeLog()],
            ["drills"] = [.. panels.Drills()],
            ["remediations"] = [.. panels.Remediations()],
            ["survey"] = [.. panels.Survey()],
            ["history"] = [.. HistoryItems.Of(view.History, runbook)],
            ["events"] = [.. panels.Events()],
        };
        // An etcd member has its host's label, so a lost host is listed once.
        sections["problems"] =
        [
            .. Alarming
                .SelectMany(name => sections[name])
                .Where(i => i.Health >= Health.Warning)
                .DistinctBy(i => i.Label)
                .OrderByDescending(i => i.Health)
                .Select(i =>
                    i with
                    {
                        Children = null,
                        Leads = false,
                        Since = null,
                        Note = i.Children is null ? i.Note : HostItems.Problem(i),
                    }
                ),
        ];
        // The survey mostly repeats the probes, seconds later. But some trouble, such as an unfinished restore, shows only there.
        if (sections["problems"].Length == 0 && view.Survey.Problems.Count > 0)
            sections["problems"] = sections["survey"];
        sections["budget"] = [panels.Budget(hasProblems: sections["problems"].Length > 0)];
        return new(view.Live.Name, sections);
    }
}
