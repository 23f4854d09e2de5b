using Ballast.Proxy.Policies;
using Ballast.Proxy.Tests.Fixtures;
using Ballast.Testing;
using CsCheck;
using k8s.Models;

namespace Ballast.Proxy.Tests.Policies;

/// <summary>Pods a and b are in the namespace default, and c is in the namespace other. Each calls its port 8080 "http".</summary>
public sealed class NetworkPolicyTests(Lab lab) : LabTest(lab)
{
    private const string All = "a:8080 a:9090 c:8080 c:9090";
    private static readonly Dictionary<string, (int Node, int Number)> Pods = new()
    {
        ["a"] = (1, 2),
        ["b"] = (1, 3),
        ["c"] = (2, 2),
    };

    /// <summary>Rules of a policy for b, and the peers and ports that they allow.</summary>
    public static TheoryData<string, string> Cases =>
        new()
        {
            { "", "" },
            { "{}", All },
            { "{ports: [{port: side}]}", "a:9090 c:9090" },
            { "{PEERS: [{podSelector: {}}]}", "a:8080 a:9090" },
            { "{PEERS: [{namespaceSelector: {matchLabels: {team: other}}}], ports: [{port: http}]}", "c:8080" },
            {
                "{PEERS: [{namespaceSelector: {}, podSelector: {matchLabels: {app: a}}}], ports: [{protocol: TCP}]}, {ports: [{port: 9090}]}",
                "a:8080 a:9090 c:9090"
            },
            { "{ports: [{port: 9000, endPort: 9100}, {port: 9050}, {port: 8080, protocol: UDP}, {protocol: SCTP}]}", "a:9090 c:9090" },
            { "{PEERS: [{podSelector: {matchLabels: {app: nobody}}}]}, {ports: [{port: nothing}]}", "" },
            {
                "{PEERS: [{ipBlock: {cidr: 0.0.0.0/0, except: [10.244.1.0/24]}}, {ipBlock: {cidr: 10.244.2.2/32}}, {ipBlock: {cidr: '::/0', except: ['fd01:1::/64']}}]}",
                "c:8080 c:9090"
            },
        };

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task A_policy_allows_what_it_lists_in_its_own_direction(string rules, string allowed)
    {
        await PolicyAsync($"policyTypes: [Ingress], ingress: [{rules.Replace("PEERS", "from", StringComparison.Ordinal)}]");
        await AllowsAsync(allowed, All);
        await PolicyAsync($"policyTypes: [Egress], egress: [{rules.Replace("PEERS", "to", StringComparison.Ordinal)}]");
        await AllowsAsync(All, allowed);
    }

    [Fact]
    public async Task Labels_are_followed_and_a_Service_is_no_way_around()
    {
        await Api.PutAsync<V1Service>("b", "spec: {clusterIP: 10.96.0.1, ports: [{port: 80}]}");
        await Api.EndpointsAsync("b", B);
        await PolicyAsync("policyTypes: [Ingress], ingress: [{from: [{podSelector: {matchLabels: {app: friend}}}]}]");
        await AllowsAsync("", All);
        await Lab["node-1"].GetsAsync("10.96.0.1:80", "b");
        await Lab["b"].GetsAsync("10.96.0.1:80", "b");
        Assert.Equal(Silence, await Lab["a"].AskAsync("10.96.0.1:80", 0.3));
        await PodAsync("a", "friend");
        await Lab["a"].GetsAsync("10.96.0.1:80", "b");
        await Api.DeleteAsync<V1NetworkPolicy>("policy");
        await AllowsAsync(All, All);
    }

    [Fact]
    public async Task A_pod_is_isolated_before_its_address_is_reported()
    {
        await PolicyAsync("policyTypes: [Ingress, Egress], ingress: [{}], egress: [{}]");
        await AllowsAsync(All, All);
        await Api.DeleteAsync<V1Pod>("b");
        await Api.PutAsync<V1Pod>("b", "spec: {nodeName: node-1}", labels: "app: b");
        await AllowsAsync("", "");
        await Lab["a"].GetsAsync("10.244.2.2:8080", "c");
        await Api.DeleteAsync<V1Pod>("b");
    }

    [Theory]
    [InlineData("cali0123456789a", "10.244.1.20")]
    [InlineData("lxc0123456789ab", "10.244.1.21")]
    public async Task The_pods_of_Calico_and_Cilium_are_left_to_them(string link, string address)
    {
        using var theirs = new NetworkNamespace("theirs");
        theirs.Serve(8080);
        await Lab["node-1"].IpAsync($"link add {link} up type veth peer name eth0 netns {theirs.Path}", $"route add {address} dev {link}");
        await theirs.IpAsync(
            "link set lo up",
            "link set eth0 up",
            $"address add {address} dev eth0",
            "route add default via 10.244.1.1 dev eth0 onlink"
        );
        await Api.PutAsync<V1Pod>(link, $"spec: {{nodeName: node-1}}, status: {{podIPs: [{{ip: {address}}}]}}", labels: "app: b");
        await PolicyAsync("policyTypes: [Ingress, Egress]");
        await AllowsAsync("", "");

        await theirs.GetsAsync("10.244.2.2:8080", "c");
        await Lab["c"].GetsAsync($"{address}:8080", "theirs");
        // A pod from before the plugin was installed is still protected.
        await Lab["b"].IpAsync($"route add {address} via 10.244.1.1");
        Assert.Equal(Silence, await theirs.AskAsync("10.244.1.3:8080", 0.3));
    }

    [Fact]
    public async Task A_policy_that_is_too_large_allows_nothing()
    {
        await PolicyAsync($"policyTypes: [Ingress], ingress: [{string.Join(',', Enumerable.Repeat("{}", PolicyRules.MostEntries))}]");
        await AllowsAsync("", All);
    }

    [Fact]
    public void An_interval_without_holes_has_all_other_numbers_once()
    {
        var any = Gen.Select(Gen.Int[0, 30], Gen.Int[0, 12], (first, length) => new Interval(first, first + length));
        Gen.Select(any, any.Array[0, 4])
            .Sample((whole, holes) => Numbers(whole.Without(holes)).SequenceEqual(Numbers([whole]).Except(Numbers(holes))), iter: 2000);

        static IEnumerable<int> Numbers(IEnumerable<Interval> all) =>
            all.SelectMany(i => Enumerable.Range((int)i.First, (int)(i.Last - i.First) + 1));
    }

    private async Task PolicyAsync(string spec)
    {
        foreach (var ns in new[] { "default", "other" })
            await Api.PutAsync<V1Namespace>(ns, "", ns: null, $"team: {ns}");
        foreach (var pod in Pods.Keys)
            await PodAsync(pod, pod);
        await Api.PutAsync<V1NetworkPolicy>("policy", $"spec: {{podSelector: {{matchLabels: {{app: b}}}}, {spec}}}");
    }

    private Task PodAsync(string name, string app) =>
        Api.PutAsync<V1Pod>(
            name,
            $$"""
            spec: {nodeName: node-{{Pods[name].Node}}, containers: [{name: main, ports: [{name: http, containerPort: 8080}]}],
              initContainers: [{name: sidecar, restartPolicy: Always, ports: [{name: side, containerPort: 9090}]}]},
            status: {podIPs: [{ip: {{Address(name, 4)}}}, {ip: '{{Address(name, 6).Trim('[', ']')}}'}]}
            """,
            name == "c" ? "other" : "default",
            $"app: {app}"
        );

    private static string Address(string pod, int version) =>
        version == 4 ? $"10.244.{Pods[pod].Node}.{Pods[pod].Number}" : $"[fd01:{Pods[pod].Node}::{Pods[pod].Number}]";

    /// <summary>Waits until exactly these connections to and from b work, in both families.</summary>
    private Task AllowsAsync(string ingress, string egress)
    {
        var checks =
            from connection in All.Split(' ')
            from version in new[] { 4, 6 }
            from way in new[] { (From: connection[..1], To: "b", Allowed: ingress), (From: "b", To: connection[..1], Allowed: egress) }
            select CheckAsync(
                way.From,
                Address(way.To, version) + connection[1..],
                way.Allowed.Contains(connection, StringComparison.Ordinal)
            );
        return Eventually.TrueAsync(
            async () => (await Task.WhenAll(checks)).All(right => right),
            $"ingress \"{ingress}\" and egress \"{egress}\"",
            TimeSpan.FromMinutes(1)
        );

        async Task<bool> CheckAsync(string from, string target, bool allowed) =>
            await Lab[from].AskAsync(target, 0.2) != Silence == allowed;
    }
}
