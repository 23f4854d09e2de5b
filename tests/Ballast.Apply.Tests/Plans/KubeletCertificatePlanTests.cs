using Ballast.Admin.Hosts;
using Ballast.Apply.Facts;
using Ballast.Apply.Plans;

namespace Ballast.Apply.Tests.Plans;

public sealed class KubeletCertificatePlanTests
{
    private static Survey Wanted => Scene.Running("cp1 w1") with { Configuration = new() { HasCisProfile = true } };

    private static Survey Hardened =>
        Wanted.WithCluster(cluster =>
            cluster with
            {
                VerifiesKubelets = true,
                NodeAddresses = new Dictionary<string, string>
                {
                    ["cp1"] = "10.0.0.11",
                    ["w1"] = "10.0.0.21",
                    ["theirs"] = "10.9.9.9",
                },
            }
        );

    [Fact]
    public void Kubelets_get_certificates_before_the_servers_ask_and_keep_them_until_none_does()
    {
        Assert.Equal("RecordNodeAddresses ; ConfigureKubelet cp1 w1; UpgradeControlPlane cp1; VerifyKubelets", Changing(Wanted).Steps);
        Assert.Equal("UpgradeControlPlane cp1; ConfigureKubelet cp1 w1", Changing(Hardened with { Configuration = new() }).Steps);

        static Survey Changing(Survey survey) =>
            survey
                .Facts("cp1", f => f with { Changes = [new(ChangeKind.Setting, "flags"), new(ChangeKind.KubeletSetting, "x")] })
                .Facts("w1", f => f with { Changes = [.. f.Changes, new(ChangeKind.KubeletSetting, "x")] });
    }

    [Fact]
    public void A_cluster_is_done_only_when_all_kubelets_are_verified()
    {
        Assert.Empty(Hardened.Steps);
        Assert.Equal("VerifyKubelets", Hardened.WithCluster(cluster => cluster with { RefusesKubelets = true }).Steps);
    }

    [Fact]
    public void The_record_follows_the_file_and_keeps_the_entries_of_others()
    {
        Assert.Equal("[w2, 10.0.0.22]", ChangesOf(Hardened.Add("w2")));
        Assert.Equal("[w1, 10.0.0.21,fd00::1]", ChangesOf(Hardened.Host("w1", host => host with { CertSans = ["10.0.0.21", "fd00::1"] })));
        Assert.Equal("[w1, ]", ChangesOf(Hardened.Drop("w1").Pruned));
        Assert.Empty(ChangesOf(Hardened.Drop("w1")));
        Assert.Empty(ChangesOf(Hardened.Wiped("w1")));
        Assert.Empty(ChangesOf(Hardened.Dead("w1").Host("w1", host => host with { Name = host.Address })));

        static string ChangesOf(Survey survey) => string.Concat(new KubeletCertificatePlanner(survey, new(survey)).Changes());
    }

    [Fact]
    public void The_flag_alone_may_come_with_an_upgrade_in_which_the_control_planes_go_first()
    {
        var upgrade = (Wanted with { Configuration = new() { ApiServerArguments = [new("kubelet-certificate-authority", "/ca.crt")] } })
            .Facts("cp1", f => f with { Changes = [new(ChangeKind.Program, "program"), new(ChangeKind.KubeletSetting, "x")] })
            .Facts("w1", f => f with { Changes = [.. f.Changes, new(ChangeKind.KubeletSetting, "x")] });

        Assert.Empty(upgrade.Plan.Problems);
        Assert.Equal("UpgradeControlPlane cp1; ConfigureKubelet cp1 w1; VerifyKubelets", upgrade.Steps);
    }

    [Fact]
    public void The_profile_is_not_turned_on_during_an_upgrade()
    {
        Assert.Matches("during an upgrade", Assert.Single(Wanted.Host("w1", host => host with { IsInstalled = false }).Plan.Problems));
        Assert.Empty(Hardened.Host("w1", host => host with { IsInstalled = false }).Plan.Problems);
    }
}
