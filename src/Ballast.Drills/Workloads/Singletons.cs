using Ballast.Admin;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Drills.Workloads;

/// <summary>A Job, a StatefulSet and a Deployment with <c>Recreate</c>, of one pod each: work that must not start twice.</summary>
internal sealed class Singletons(ApiClient api, Sandbox sandbox)
{
    private readonly string _name = sandbox.Metadata("singleton").Name;

    private ListScope Scope => new(sandbox.Namespace, $"app={_name}");

    /// <param name="host">Is only preferred: a pod that no other node can take would stay for that reason alone.</param>
    public async Task CreateAsync(V1PodSpec pod, string host, CancellationToken cancel)
    {
        var near = new V1NodeSelectorRequirement
        {
            Key = "kubernetes.io/hostname",
            OperatorProperty = "In",
            Values = [host],
        };
        var preference = new V1PreferredSchedulingTerm
        {
            Weight = 100,
            Preference = new() { MatchExpressions = [near] },
        };
        pod = pod with { Affinity = new() { NodeAffinity = new() { PreferredDuringSchedulingIgnoredDuringExecution = [preference] } } };
        var job = new V1JobSpec { BackoffLimit = 0, Template = Template("job", pod with { RestartPolicy = "Never" }) };
        var set = new V1StatefulSetSpec
        {
            Selector = new() { MatchLabels = Labels("set") },
            Template = Template("set", pod),
        };
        var deployment = new V1DeploymentSpec
        {
            Strategy = new() { Type = "Recreate" },
            Selector = new() { MatchLabels = Labels("recreate") },
            Template = Template("recreate", pod),
        };
        await api.Resources<V1Job>().CreateAsync(new() { Metadata = Metadata("job"), Spec = job }, cancel);
        await api.Resources<V1StatefulSet>().CreateAsync(new() { Metadata = Metadata("set"), Spec = set }, cancel);
        await api.Resources<V1Deployment>().CreateAsync(new() { Metadata = Metadata("recreate"), Spec = deployment }, cancel);
    }

    public async Task<bool> RunOnAsync(string host, CancellationToken cancel) =>
        (await PodsAsync(cancel)).Count(pod => pod.IsReady && pod.Spec.NodeName == host) == 3;

    public async Task<IReadOnlyList<V1Pod>> PodsAsync(CancellationToken cancel) =>
        [.. (await api.Resources<V1Pod>().ListAsync(Scope, cancel)).Items];

    public async Task DeleteAsync()
    {
        var withPods = new V1DeleteOptions { PropagationPolicy = "Background" };
        await api.Resources<V1Job>().DeleteCollectionAsync(Scope, withPods, CancellationToken.None);
        await api.Resources<V1StatefulSet>().DeleteCollectionAsync(Scope, withPods, CancellationToken.None);
        await api.Resources<V1Deployment>().DeleteCollectionAsync(Scope, withPods, CancellationToken.None);
    }

    private Dictionary<string, string> Labels(string part) => new() { ["app"] = _name, ["part"] = part };

    private V1ObjectMeta Metadata(string part) =>
        new()
        {
            NamespaceProperty = sandbox.Namespace,
            Name = $"{_name}-{part}",
            Labels = Labels(part),
        };

    private V1PodTemplateSpec Template(string part, V1PodSpec pod) =>
        new()
        {
            Metadata = new() { Labels = Labels(part) },
            Spec = pod,
        };
}
