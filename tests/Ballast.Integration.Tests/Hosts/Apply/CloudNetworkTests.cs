using Ballast.Integration.Tests.Clusters;
using Ballast.Integration.Tests.Hosts.Platforms;

namespace Ballast.Integration.Tests.Hosts.Apply;

/// <summary>The endpoint is a name with the addresses of all control planes, and a machine that is off sends no "unreachable".</summary>
[Trait("Category", "Long")]
public sealed class CloudNetworkTests
{
    private const string Name = "api.shop.test";
    private const string Settings = $"controlPlaneEndpoint: {Name}\nbackups: {{enabled: false}}\nnetworks: {{mtu: 1400}}";

    /// <summary>Only this process and its children see the name.</summary>
    private const string Ballast = """unshare --mount sh -ec 'mount --bind hosts /etc/hosts; exec ballast "$@"' sh""";

    [Fact]
    public async Task The_first_machine_of_the_name_is_replaced_while_it_is_silent_and_a_narrow_link_is_named()
    {
        await using var laptop = await SshDatacenter.CreateAsync();
        var machines = await laptop.MachinesAsync("cp1 cp2 cp3 cp4");
        var hosts = string.Concat(machines[..3].Select(machine => $"{machine.Address} {Name}\n"));
        foreach (var file in machines.Select(machine => machine.PathOf("/etc/hosts")).Append($"{laptop.Folder}/hosts"))
            await File.AppendAllTextAsync(file, hosts, TestContext.Current.CancellationToken);
        await laptop.DescribeAsync(machines[..3], Settings);
        await laptop.ApplyAsync(program: Ballast);

        await machines[0].SwitchOffAsync();
        var silence = $"ip neighbour replace {machines[0].Address} lladdr 02:00:00:00:00:99 dev";
        await Task.WhenAll([
            laptop.MustAsync($"{silence} zone1"),
            .. machines[1..].Select(machine => machine.MustAsync($"{silence} eth0")),
        ]);
        await DoctorSaysAsync("node cp1 is");
        await laptop.DescribeAsync(machines[1..], Settings);
        // The name still has the dead address, which the summary points out.
        Assert.Matches("Forget cp1, JoinControlPlane cp4", await laptop.ApplyAsync("--prune=hosts", code: 3, program: Ballast));

        Assert.Contains("\"mtu\":1400", await machines[1].MustAsync("cat /etc/cni/net.d/99-ballast.conflist"), StringComparison.Ordinal);
        await machines[1]
            .MustAsync(
                $"nft 'table ip narrow {{ chain c {{ type filter hook input priority 0; ip saddr {machines[2].Address} ip protocol icmp ip length > 1420 drop; }}; }}'"
            );
        await DoctorSaysAsync($"to cp2 ({machines[1].Address}), pings of 1500 bytes are lost, and those of 1420 pass");
        laptop.Site.HasPassed = true;

        Task DoctorSaysAsync(string words) =>
            TestCluster.EventuallyAsync(
                async () =>
                    (await laptop.RunAsync($"{Ballast} doctor --kubeconfig {Laptop.Kubeconfig} -o json")).Output.Contains(
                        words,
                        StringComparison.Ordinal
                    ),
                Laptop.Timeout,
                $"doctor says \"{words}\""
            );
    }
}
