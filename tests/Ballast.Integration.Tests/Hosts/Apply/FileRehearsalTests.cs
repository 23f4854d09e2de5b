using System.Text.Json.Nodes;
using Ballast.Integration.Tests.Hosts.Platforms;

namespace Ballast.Integration.Tests.Hosts.Apply;

[Trait("Category", "Long")]
public sealed class FileRehearsalTests
{
    [Fact]
    public async Task The_changes_of_a_file_are_rehearsed_with_a_snapshot_of_its_machines()
    {
        await using var laptop = await SshDatacenter.CreateAsync(hasBallast: true);
        var machines = await laptop.MachinesAsync("cp1");
        await laptop.DescribeAsync(machines, "kubernetesVersion: '1.36'\nencryptSecrets: true");
        await laptop.ApplyAsync();
        await laptop.KubectlAsync("create secret generic password --from-literal=a=b");
        await laptop.DescribeAsync(machines, "kubernetesVersion: '1.37'\nencryptSecrets: true");

        var report = JsonNode.Parse(await laptop.MustAsync("ballast upgrade rehearse -f cluster.yaml -o json"))!;

        Assert.Equal("1.36 1.37 [] []", $"{report["from"]} {report["to"]} {report["findings"]} {report["notChecked"]}");
        Assert.Contains("v1.36.2", await laptop.KubectlAsync("get --raw /version"), StringComparison.Ordinal);
        laptop.Site.HasPassed = true;
    }
}
