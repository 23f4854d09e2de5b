using Ballast.Admin;
using Ballast.Admin.Kubeconfigs;
using Ballast.Admin.Pki;
using Ballast.Apply.Revocations;
using Ballast.ComponentBase.Revocations;

namespace Ballast.Apply.Tests.Revocations;

public sealed class RevocationPlanTests : IDisposable
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;
    private static readonly ClientCertificate Admin = Certificate("0A01", "kubernetes-admin");
    private static readonly ClientCertificate Scheduler = Certificate("0A02", "system:kube-scheduler");
    private static readonly CertificateInventory Cluster = new(Now, "")
    {
        Recorded = [Scheduler, Certificate("0B", "dev"), Certificate("0C", "system:node:w1") with { Parents = [Admin.Id] }],
        Held = [new("cp1", "admin.conf", Admin, IsRenewable: true), new("cp1", "scheduler.conf", Scheduler, IsRenewable: true)],
        Nodes = ["cp1", "cp2", "w1"],
    };

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void The_administrator_is_revoked_also_while_a_host_is_off_and_the_plan_says_who_loses()
    {
        var plan = RevocationPlan.For(new(User: "kubernetes-admin"), Cluster with { Unreached = ["cp2"] });

        Assert.Equal(["kubernetes-admin", "system:node:w1"], plan.Certificates.Select(one => one.User));
        Assert.Equal(["admin.conf on cp1"], plan.Renewed);
        Assert.Matches("node w1 .* NotReady.*commands on cp2 .*rotate-ca", string.Join(' ', plan.Warnings));
    }

    [Theory]
    [InlineData("system:kube-scheduler", "cp2")]
    [InlineData("system:node:cp2", "cp2")]
    [InlineData("system:node:cp2", "10.0.0.2")]
    public void A_control_plane_out_of_reach_is_not_locked_out(string user, string host) =>
        Assert.Matches(
            "^cp2 .* locked out",
            Refusal(new(User: user), Cluster with { Unreached = [host], ControlPlanes = ["cp1", "cp2"] }).Message
        );

    [Theory]
    [InlineData("0A02")]
    [InlineData("0D")]
    public void After_an_interruption_the_replaced_certificate_goes_whichever_one_the_named_file_has(string serial)
    {
        var interrupted = Cluster with { Replaced = [Certificate("0D", Scheduler.User)], Unreached = ["cp2"] };

        Assert.Contains(RevocationPlan.For(new(Serial: serial), interrupted).Entries, entry => entry.Id == "0D");
    }

    [Fact]
    public void The_users_other_certificates_are_named() =>
        Assert.Matches(
            "^dev keeps .*: 02$",
            Assert.Single(
                RevocationPlan
                    .For(new(Serial: "01"), Cluster with { Recorded = [Certificate("01", "dev"), Certificate("02", "dev")] })
                    .Warnings
            )
        );

    [Fact]
    public void A_control_plane_with_an_external_CA_is_not_locked_out() =>
        Assert.Matches(
            "^admin.conf on cp1 would",
            Refusal(new(Serial: "A01"), Cluster with { Held = [Cluster.Held[0] with { IsRenewable = false }] }).Message
        );

    [Theory]
    [InlineData("0a:02")]
    [InlineData("serial=0A02")]
    [InlineData("0xa02")]
    public void A_serial_takes_only_its_certificate_so_other_hosts_may_be_off(string serial)
    {
        var plan = RevocationPlan.For(new(Serial: serial), Cluster with { Unreached = ["cp2"] });

        Assert.Equal((Scheduler.Id, true), (Assert.Single(plan.Entries).Id, plan.RenewsComponents));
    }

    [Theory]
    [InlineData("Dev", null)]
    [InlineData("system:node:w2", null)]
    [InlineData(null, "0A")]
    public void What_is_unknown_is_refused(string? user, string? serial) => Assert.Equal(2, Refusal(new(user, serial), Cluster).ExitCode);

    [Theory]
    [InlineData("", "\n")]
    [InlineData("\uFEFF# dev's\n", "\r\n")]
    public void A_file_names_a_client_certificate_of_this_cluster_that_nobody_has_seen(string start, string lineEnd)
    {
        using CertificateAuthority ours = Authority("ours"),
            theirs = Authority("theirs");
        var (cluster, pair) = (Cluster with { CaPem = ours.CertificatePem }, Issue(ours, isClient: true));

        foreach (
            var text in new[] { pair.KeyPem + pair.CertificatePem, new Kubeconfig("https://api:6443", "c", "u").Text(cluster.CaPem, pair) }
        )
            Assert.Equal("new", Assert.Single(RevocationPlan.For(Saved(text), cluster).Entries).User);
        Assert.Equal(
            2,
            RevocationPlan
                .For(Saved(ours.CertificatePem + pair.CertificatePem + Issue(ours, isClient: true).CertificatePem), cluster)
                .Entries.Count
        );
        foreach (
            var text in new[]
            {
                ours.CertificatePem,
                Issue(theirs, isClient: true).CertificatePem,
                Issue(ours, isClient: false).CertificatePem,
                pair.KeyPem,
                "",
                "a: [",
            }
        )
            Assert.Equal(2, Refusal(Saved(text), cluster).ExitCode);

        CertificateAuthority Authority(string name) =>
            CertificateAuthority.LoadOrCreate(Path.Combine(_folder.Path, name), "kubernetes", KeyAlgorithm.EcdsaP256, TimeProvider.System);

        static KeyPair Issue(CertificateAuthority ca, bool isClient) =>
            ca.Issue(new("new") { Client = isClient, Server = !isClient }, KeyAlgorithm.EcdsaP256, TimeProvider.System);

        RevocationTarget Saved(string text)
        {
            File.WriteAllText(Path.Combine(_folder.Path, "leak"), (start + text).ReplaceLineEndings(lineEnd));
            return new(File: Path.Combine(_folder.Path, "leak"));
        }
    }

    [Fact]
    public void The_list_says_why_a_certificate_no_longer_works()
    {
        var cluster = new CertificateInventory(Now, "")
        {
            Recorded =
            [
                Certificate("1", "a"),
                Certificate("2", "b"),
                Certificate("3", "c") with
                {
                    NotAfter = Now.AddDays(-1),
                },
                Certificate("4", "d") with
                {
                    Authority = "AB",
                },
            ],
            Revocations = [new("2", "b", Now)],
        };

        Assert.Equal(["valid", "revoked", "expired", "old CA"], cluster.List().Select(one => one.Status));
    }

    private static ClusterException Refusal(RevocationTarget target, CertificateInventory cluster) =>
        Assert.Throws<ClusterException>(() => RevocationPlan.For(target, cluster));

    private static ClientCertificate Certificate(string serial, string user) => new(serial, serial, user, [], Now, Now.AddDays(1));
}
