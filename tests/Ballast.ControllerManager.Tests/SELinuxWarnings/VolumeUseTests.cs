using Ballast.ApiMachinery.Yaml;
using Ballast.ControllerManager.SELinuxWarnings;
using k8s;
using k8s.Models;

namespace Ballast.ControllerManager.Tests.SELinuxWarnings;

public sealed class VolumeUseTests
{
    [Theory]
    [InlineData("{}", "{seLinuxChangePolicy: Recursive}", "")]
    [InlineData("{}", "{seLinuxOptions: {level: s0}}", "SELinuxChangePolicy SELinuxLabel")]
    [InlineData("{seLinuxOptions: {type: a}}", "{seLinuxOptions: {type: b}}", "SELinuxLabel")]
    [InlineData("{seLinuxOptions: {type: a}}", "{seLinuxOptions: {type: a, level: s0}}", "SELinuxLabel")]
    [InlineData("{seLinuxOptions: {level: s0}}", "{seLinuxOptions: {type: a, level: s0}}", "")]
    public void Two_pods_conflict_in_how_the_volume_would_be_mounted(string first, string second, string properties) =>
        Assert.Equal(properties, string.Join(' ', UseBy(first).ConflictsWith(UseBy(second)).Select(conflict => conflict.Property)));

    private static VolumeUse UseBy(string context)
    {
        var pod = Make.Pod("a", "a");
        pod.Spec.SecurityContext = KubernetesJson.Deserialize<V1PodSecurityContext>(YamlBody.Parse(context).Value!.ToJsonString());
        pod.Spec.Volumes =
        [
            new()
            {
                Name = "v",
                PersistentVolumeClaim = new() { ClaimName = "data" },
            },
        ];
        pod.Spec.Containers[0].VolumeMounts = [new() { Name = "v" }];
        return VolumeUse.Of(pod, "data", takesLabel: true).Single();
    }
}
