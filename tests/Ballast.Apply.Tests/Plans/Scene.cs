using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Apply.Facts;
using Ballast.Apply.Plans;

namespace Ballast.Apply.Tests.Plans;

/// <summary>Builds surveys. A name says role and address: cp2 is a control plane at 10.0.0.12, w1 a worker at 10.0.0.21.</summary>
internal static class Scene
{
    public const string Ca = "sha256:ours";

    public static BackupSetup Backups { get; } =
        new(new BackupSettings("0 * * * *", 28, "/own") { OnEveryControlPlane = true }, "key", null);

    /// <summary>Empty machines.</summary>
    public static Survey Empty(string names) =>
        new("prod", [.. names.Split(' ').Select(EmptyHost)]) { Backups = Backups with { Key = null }, Version = "2" };

    /// <summary>A healthy cluster that matches its file.</summary>
    public static Survey Running(string names)
    {
        var survey = Stacked(names);
        if (!survey.HasEtcdHosts)
            return survey;
        string[] urls = [.. new EtcdPlanner(survey, new(survey)).Members];
        foreach (var plane in names.Split(' ').Where(name => RoleOf(name) == ClusterFileRole.ControlPlane))
            survey = survey.InCluster(plane, k => k with { Member = null }).Facts(plane, f => f with { Etcd = new([urls], false, true) });
        return survey.WithCluster(cluster => cluster with { ExternalEtcd = urls });
    }

    private static Survey Stacked(string names) =>
        Empty(names) with
        {
            Hosts = [.. names.Split(' ').Select(RunningHost)],
            Cluster = new()
            {
                Name = "prod",
                Endpoint = "10.0.0.10:6443",
                Authorities = [Ca],
                Hosts = [.. names.Split(' ').Select(Known)],
                Backups = Backups.Settings,
            },
        };

    public static SurveyedHost EmptyHost(string name) =>
        new(name, AddressOf(name), RoleOf(name), new() { HostName = name }) { Metadata = UsualOf(name) };

    extension(Survey survey)
    {
        public Plan Plan => Planner.For(survey);

        /// <summary>Like <c>Install cp1 w1; Init cp1</c>.</summary>
        public string Steps
        {
            get
            {
                Assert.Empty(survey.Plan.Problems);
                var steps = survey.Plan.Steps;
                return string.Concat(
                        steps.Select((s, i) => i > 0 && steps[i - 1].Action == s.Action ? $" {s.Host}" : $"; {s.Action} {s.Host}")
                    )
                    .Trim(';', ' ');
            }
        }

        public Survey Host(string name, Func<SurveyedHost, SurveyedHost> change) =>
            survey with
            {
                Hosts = [.. survey.Hosts.Select(host => host.Name == name ? change(host) : host)],
            };

        public Survey Facts(string name, Func<HostFacts, HostFacts> change) => survey.Host(name, h => h with { Facts = change(h.Facts!) });

        public Survey InCluster(string name, Func<KnownHost, KnownHost> change) =>
            survey.WithCluster(c => c with { Hosts = [.. c.Hosts.Select(known => known.Name == name ? change(known) : known)] });

        public Survey WithCluster(Func<ClusterFacts, ClusterFacts> change) => survey with { Cluster = change(survey.Cluster!) };

        /// <summary>The file gets an empty machine.</summary>
        public Survey Add(string name) => survey with { Hosts = [.. survey.Hosts, EmptyHost(name)] };

        /// <summary>The file loses a host.</summary>
        public Survey Drop(string name) =>
            survey with
            {
                Hosts = [.. survey.Hosts.Where(host => host.Name != name)],
                Others = [.. survey.Others, .. survey.Hosts.Where(host => host.Name == name)],
            };

        public Survey Pruned => survey with { Prune = PruneScope.All };

        public Survey Dead(string name) =>
            survey
                .Host(name, host => host with { Facts = null, IsDown = true, Error = "no route" })
                .InCluster(name, k => k with { Node = k.Node is null ? null : k.Node with { IsAlive = false }, Member = Ill(k.Member) });

        public Survey Wiped(string name) => survey.Dead(name).Host(name, _ => EmptyHost(name));

        public Survey Outdated(string names) =>
            names
                .Split(' ')
                .Aggregate(survey, (all, name) => all.Facts(name, facts => facts with { Changes = [new(ChangeKind.Program, "program")] }));
    }

    private static MemberFacts? Ill(MemberFacts? member) => member is null ? null : member with { IsHealthy = false };

    private static SurveyedHost RunningHost(string name) =>
        EmptyHost(name) with
        {
            IsInstalled = true,
            Facts = new()
            {
                HostName = name,
                Authorities = [Ca],
                Setup = new(name, AddressOf(name), RoleOf(name)),
                Endpoint = RoleOf(name) == ClusterFileRole.Etcd ? null : new(IsStale: false, []),
                Etcd = new(
                    [
                        [EtcdPlanner.UrlOf(AddressOf(name))],
                    ],
                    HasMember: true,
                    HasCaKey: true
                ),
                Backups = RoleOf(name) == ClusterFileRole.ControlPlane ? Backups : null,
            },
        };

    private static KnownHost Known(string name) =>
        new(
            name,
            AddressOf(name),
            RoleOf(name),
            RoleOf(name) is ClusterFileRole.Witness or ClusterFileRole.Etcd
                ? null
                : new(IsAlive: true, IsUpgrading: false, UsualOf(name), UsualOf(name)),
            RoleOf(name) == ClusterFileRole.Worker ? null : new($"id-{name}", IsHealthy: true, IsLearner: false)
        );

    private static NodeMetadata UsualOf(string name) =>
        RoleOf(name) == ClusterFileRole.ControlPlane ? NodeMetadata.OfControlPlane : NodeMetadata.None;

    private static ClusterFileRole RoleOf(string name) =>
        name[..^1] switch
        {
            "cp" => ClusterFileRole.ControlPlane,
            "witness" => ClusterFileRole.Witness,
            "etcd" => ClusterFileRole.Etcd,
            _ => ClusterFileRole.Worker,
        };

    private static string AddressOf(string name) =>
        RoleOf(name) switch
        {
            ClusterFileRole.ControlPlane => $"10.0.0.1{name[^1]}",
            ClusterFileRole.Worker => $"10.0.0.2{name[^1]}",
            _ => $"10.0.0.3{name[^1]}",
        };
}
