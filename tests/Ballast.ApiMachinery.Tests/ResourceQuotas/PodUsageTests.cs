using Ballast.ApiMachinery.ResourceQuotas;
using k8s;
using k8s.Models;

namespace Ballast.ApiMachinery.Tests.ResourceQuotas;

public sealed class PodUsageTests
{
    private const string Small = "spec: {containers: [{name: a, resources: {requests: {cpu: 1}, limits: {cpu: 1}}}]}";

    [Theory]
    [InlineData(Small, "1 1")]
    [InlineData(Small + ", status: {containerStatuses: [{name: a, resources: {requests: {cpu: 2}, limits: {cpu: 4}}}]}", "2 4")]
    [InlineData(Small + ", status: {containerStatuses: [{name: a, resources: {}, allocatedResources: {cpu: 3}}]}", "3 1")]
    [InlineData("spec: {overhead: {cpu: 1}, containers: [{name: a, resources: {limits: {cpu: 2}}}]}", "1 3")]
    [InlineData("spec: {overhead: {cpu: 1}, containers: [{name: a}]}", "1 none")]
    public void A_pod_pays_for_what_it_still_holds_and_overhead_makes_no_limit(string pod, string requestAndLimit)
    {
        var usage = PodUsage.Of(KubernetesYaml.Deserialize<V1Pod>($"{{{pod}}}"), DateTime.UnixEpoch);

        var limit = usage.TryGetValue("limits.cpu", out var amount) ? $"{amount}" : "none";
        Assert.Equal(requestAndLimit, $"{usage["requests.cpu"]} {limit}");
    }

    [Theory]
    [InlineData(Small + ", status: {containerStatuses: [{name: a, resources: {requests: {cpu: 2}}}]}", "1")]
    [InlineData("spec: {overhead: {cpu: 1}, containers: [{name: a, resources: {requests: {cpu: 2}}}]}", "2")]
    [InlineData("spec: {initContainers: [{name: i, resources: {requests: {cpu: 3}}}], containers: [{name: a}]}", "3")]
    public void The_requests_of_a_pod_are_the_peak_of_its_spec_without_the_overhead(string pod, string cpu) =>
        Assert.Equal(cpu, PodUsage.Requests(KubernetesYaml.Deserialize<V1Pod>($"{{{pod}}}"))["cpu"].ToString());
}
