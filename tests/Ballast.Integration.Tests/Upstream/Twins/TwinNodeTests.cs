using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Ballast.Integration.Tests.Clusters;
using Ballast.Testing;

namespace Ballast.Integration.Tests.Upstream.Twins;

/// <summary>Our kubelet and kube-proxy beside upstream's, with the same generated pods and Services. What differs must be listed.</summary>
[Trait("Category", "Long")]
public sealed class TwinNodeTests(ITestOutputHelper output)
{
    private const int Pods = 60;
    private const int Services = 30;

    [Fact]
    public async Task Pods_fare_the_same_on_both()
    {
        var kubelet = await Shell.RunAsync(MachineCluster.Given("KUBELET", "upstream's kubelet"), ["--version"]);
        Assert.SkipWhen(
            Regex.IsMatch(kubelet.MustSucceed().Output, @"v1\.3[0-5]\."),
            "KUBELET must be 1.36 or later: older ones have other events and statuses"
        );
        await RunAsync(ComparePodsAsync);
    }

    [Fact]
    public Task Traffic_arrives_at_the_same_place_through_both() => RunAsync(CompareServicesAsync);

    private static async Task RunAsync(Func<TwinNodes, Random, Task<IEnumerable<string>>> compare)
    {
        await using var twins = await TwinNodes.CreateAsync();

        var differing = (await compare(twins, new(Seed.OfThisRun()))).ToList();

        twins.Cluster.Laptop.Site.HasPassed = true;
        Assert.True(differing.Count == 0, string.Join("\n\n", differing));
    }

    private async Task<IEnumerable<string>> ComparePodsAsync(TwinNodes twins, Random random)
    {
        foreach (var (resource, yaml) in PodGenerator.Objects)
            await Task.WhenAll(new[] { twins.Ours, twins.Theirs }.Select(twin => twins.Cluster.CreateAsync(twin.Path(resource), yaml)));
        var generator = new PodGenerator(random);
        List<(string Name, string Spec)> pods = [.. Enumerable.Range(1, Pods).Select(number => ($"p{number}", generator.Next()))];
        ConcurrentQueue<string> differing = [];
        await Parallel.ForEachAsync(pods, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (pod, _) =>
        {
            var lives = new[] { twins.Ours, twins.Theirs }.ToDictionary(twin => twin, twin => new PodLife(twins.Cluster, twin, pod.Name));
            var all = await twins.CompareAsync(twin => lives[twin].ObserveAsync(pod.Spec));
            string[] filtered = [.. all.Where(line => lives.Values.Any(life => life.MayHaveDropped(line)))];
            if (filtered.Length > 0)
                output.WriteLine(Report($"{pod.Name}: the spam filter explains", filtered));
            string[] differences = [.. all.Except(filtered)];
            if (differences.Length > 0)
                differing.Enqueue(Report($"{pod.Name}: {pod.Spec}", differences));
        });
        return differing;
    }

    private static async Task<IEnumerable<string>> CompareServicesAsync(TwinNodes twins, Random random)
    {
        var generator = new ServiceGenerator(random);
        List<GeneratedService> services = [.. Enumerable.Range(1, Services).Select(generator.Next)];
        Dictionary<Twin, ServiceTraffic> traffic = new()
        {
            [twins.Ours] = new(twins.Cluster, twins.Ours, "198.51.100"),
            [twins.Theirs] = new(twins.Cluster, twins.Theirs, "203.0.113"),
        };
        await Task.WhenAll(traffic.Values.Select(through => through.DeployAsync(services)));
        List<string> differing = [];
        foreach (var service in services)
        {
            // Rules take a moment to reach the kernel, and one round in eight misses one of four backends. A difference shows every time.
            var differences = await CompareAsync(service);
            for (var tries = 1; differences.Length > 0 && tries < 8; tries++)
                differences = [.. differences.Intersect(await CompareAsync(service))];
            if (differences.Length > 0)
                differing.Add(Report(service.ToString(), differences));
        }
        return differing;

        Task<string[]> CompareAsync(GeneratedService service) => twins.CompareAsync(twin => traffic[twin].ObserveAsync(service));
    }

    private static string Report(string subject, string[] differences) => string.Join('\n', differences.Prepend(subject));
}
