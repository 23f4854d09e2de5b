using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Ballast.Integration.Tests.Hosts.Platforms;

namespace Ballast.Integration.Tests.Hosts.Apply;

/// <summary>Checks that a run of <c>apply</c> has restarted and drained only what its dry run had shown.</summary>
/// <remarks>
/// It looks at the hosts and not at what the run reports: a restart shows as a manifest with another text, or as a kubelet that was
/// started by request. A drain shows as a pod that has left its node.
/// </remarks>
internal sealed class EffectAudit(
    SshDatacenter laptop,
    JsonNode plan,
    Dictionary<(string Host, string Component), string> before,
    string[] pods
)
{
    private const string Components = """
        cd /etc/kubernetes/manifests 2>/dev/null || exit 0
        md5sum ./*.yaml | sed -E 's|(\S+) +./(.*).yaml|\2 \1|'
        if systemctl is-active --quiet kubelet && [ "$(systemctl show --value --property NRestarts kubelet)" = 0 ]; then
          echo "kubelet $(systemctl show --value --property InvocationID kubelet)"
        fi
        """;

    /// <summary>These change pods by themselves.</summary>
    private static readonly string[] OfWorkloads = ["Manifests", "Chart", "RemoveChart", "Restore", "Forget", "Label"];

    private static readonly string[] SettingUp =
    [
        "StartEtcd",
        "Init",
        "Restore",
        "JoinEtcd",
        "JoinControlPlane",
        "JoinWitness",
        "JoinWorker",
    ];

    private JsonNode[] Steps => [.. plan["steps"]!.AsArray().OfType<JsonNode>()];

    /// <summary>That step is a control plane's, but also sets up the hosts of etcd, whose members an interrupted run has started.</summary>
    private bool RestoresCluster => Steps.Any(step => $"{step["action"]}" == "Restore");

    /// <returns>Null if the dry run fails, or is that of a release which shows no effects.</returns>
    public static async Task<EffectAudit?> BeginAsync(SshDatacenter laptop, string command)
    {
        var dryRun = await laptop.RunAsync($"{command} --dry-run");
        if (dryRun.Code != 0 || JsonNode.Parse(dryRun.Output)!["plan"] is not { } plan || plan["isPreliminary"] is null)
            return null;
        return new(laptop, plan, await ComponentsAsync(laptop), await PodsAsync(laptop) ?? []);
    }

    public async Task EndAsync()
    {
        var restarted =
            from now in await ComponentsAsync(laptop)
            where before.TryGetValue(now.Key, out var earlier) && earlier != now.Value && !MayRestart(now.Key.Host, now.Key.Component)
            select $"{now.Key.Component} on {now.Key.Host} has restarted";
        var drained =
            from pod in pods.Except(await PodsAsync(laptop) ?? pods)
            where !MayLeave(node: pod.Split(' ')[0])
            select $"a pod has left its node: {pod}";
        List<string> unannounced = [.. restarted, .. drained];
        Assert.True(unannounced.Count == 0, $"{string.Join('\n', unannounced)}\nThe dry run had shown: {plan["steps"]}");
    }

    private static async Task<Dictionary<(string Host, string Component), string>> ComponentsAsync(SshDatacenter laptop)
    {
        Dictionary<(string, string), string> found = [];
        var file = (await laptop.RunAsync("cat cluster.yaml")).Output;
        foreach (var machine in laptop.Site.Machines.Where(machine => machine.IsOn))
        {
            // The plan calls a host as the cluster file does.
            var renamed = Regex.Match(file, $@"address: {Regex.Escape($"{machine.Address}")},.* name: ([\w.-]+)");
            var host = renamed.Success ? renamed.Groups[1].Value : machine.Name;
            foreach (
                var words in (await machine.RunAsync(Components)).Lines.Select(line => line.Split(' ')).Where(words => words.Length == 2)
            )
                found[(host, words[0])] = words[1];
        }
        return found;
    }

    /// <summary>The node, name and uid of each that runs and is no static pod; null if the API does not answer.</summary>
    private static async Task<string[]?> PodsAsync(SshDatacenter laptop)
    {
        var listed = await laptop.RunAsync($"kubectl --kubeconfig {Laptop.Kubeconfig} --request-timeout 3s get pods -A -o json");
        if (listed.Code != 0)
            return null;
        var isOn = laptop.Site.Machines.Where(machine => machine.IsOn).Select(machine => machine.Name).ToHashSet();
        return
        [
            .. from pod in JsonNode.Parse(listed.Output)!["items"]!.AsArray()
            let metadata = pod!["metadata"]!
            where metadata["annotations"]?["kubernetes.io/config.mirror"] is null && metadata["deletionTimestamp"] is null
            where isOn.Contains($"{pod["spec"]!["nodeName"]}")
            // A drain deletes a pod. One that a kubelet evicts under pressure stays, and is the canary's matter.
            where $"{pod["status"]!["phase"]}" == "Running" || $"{pod["status"]!["reason"]}" == "Evicted"
            select $"{pod["spec"]!["nodeName"]} {metadata["name"]} {metadata["uid"]}",
        ];
    }

    private bool MayRestart(string host, string component) =>
        (bool)plan["isPreliminary"]!
        || (component == "etcd" && RestoresCluster)
        || Steps
            .Where(step => $"{step["host"]}" == host || $"{step["host"]}" == "")
            .Any(step =>
                SettingUp.Contains($"{step["action"]}") || step["effect"]!["restarts"]!.AsArray().Any(name => $"{name}" == component)
            );

    private bool MayLeave(string node) =>
        Steps.Any(step =>
            OfWorkloads.Contains($"{step["action"]}")
            || ($"{step["host"]}" == node && ((bool)step["effect"]!["drains"]! || SettingUp.Contains($"{step["action"]}")))
        );
}
