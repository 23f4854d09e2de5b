using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.Upgrades;
using Ballast.Laboratory.Rehearsals;

namespace Ballast.Laboratory.Tests.Rehearsals;

public sealed class CopiedConfigurationTests
{
    [Theory]
    [InlineData("kube-apiserver:audit-log-path=audit.log")]
    [InlineData("kube-apiserver:etcd-servers=10.0.0.1:2379")]
    [InlineData("kube-apiserver:etcd-servers-overrides=events.k8s.io/events#https://10.0.0.1:2379")]
    [InlineData("kube-apiserver:authorization-mode=Webhook")]
    [InlineData("kube-apiserver:of-a-later-build=/var/log/x")]
    [InlineData("kube-controller-manager:kubeconfig=other.conf")]
    [InlineData("kube-scheduler:config=scheduler.yaml")]
    [InlineData("etcd:data-dir=/var/lib/etcd")]
    [InlineData("etcd:force-new-cluster=true")]
    public void A_flag_that_leads_outside_is_left_out_and_named(string flag)
    {
        Assert.False(CopiedConfiguration.Differ(new(), With(flag)));
        Assert.Equal([flag.Split('=')[0]], CopiedConfiguration.LeftOut(With(flag)));
    }

    [Theory]
    [InlineData("kube-apiserver:runtime-config=resource.k8s.io/v1beta2=true")]
    [InlineData("kube-apiserver:feature-gates=HPAScaleToZero=true")]
    [InlineData("kube-apiserver:service-node-port-range=20000-32767")]
    [InlineData("kube-controller-manager:cluster-cidr=10.0.0.0/8")]
    public void A_flag_that_decides_what_objects_mean_is_taken(string flag)
    {
        var component = flag.Split(':')[0];

        Assert.Contains(With(flag).ArgumentsOf(component)[0], CopiedConfiguration.Of(With(flag), "/registry", null).ArgumentsOf(component));
        Assert.Empty(CopiedConfiguration.LeftOut(With(flag)));
    }

    [Fact]
    public void Webhooks_are_off_even_where_the_cluster_names_them()
    {
        var cluster = With("kube-apiserver:enable-admission-plugins=AlwaysPullImages,ValidatingAdmissionWebhook");

        var flags = CopiedConfiguration.Of(cluster, "/registry", null).ApiServerArguments.ToDictionary();

        Assert.Equal("AlwaysPullImages", flags["enable-admission-plugins"]);
        Assert.Contains("ValidatingAdmissionWebhook", flags["disable-admission-plugins"], StringComparison.Ordinal);
    }

    [Fact]
    public void A_configuration_behind_the_KMS_is_refused_with_that_reason() =>
        Assert.Contains(
            "only the cluster's KMS",
            Assert
                .Throws<ClusterException>(() =>
                    CopiedConfiguration.In(States.State(), new HashSet<string> { "configmaps/kube-system/kubeadm-config" })
                )
                .Message,
            StringComparison.Ordinal
        );

    private static ClusterConfiguration With(string flag) => new ConfigurationChange(null, [flag]).On(new());
}
