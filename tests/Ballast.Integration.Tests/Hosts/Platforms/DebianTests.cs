using System.Text.RegularExpressions;
using Ballast.Integration.Tests.Applications;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Hosts.Platforms;

/// <summary>
/// The main job on each Debian, with its own etcd and containerd: from the package, three control planes and two workers in three subnets
/// behind a router. An application answers across zones, a control plane is killed, and a backup is proven and restored.
/// </summary>
[Trait("Category", "Long")]
public sealed partial class DebianTests
{
    /// <summary>Nothing listens there, so whatever took this proxy would fail.</summary>
    private const string Proxy = $"HTTPS_PROXY=http://{RoutedNetwork.Router}:3128 NO_PROXY=10.0.0.0/8";

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    [Fact]
    public Task On_Debian_12() => RunAsync(DebianRoot.Debian12);

    [Fact]
    public Task On_Debian_13() => RunAsync(DebianRoot.Debian13);

    [Fact]
    public Task On_Debian_testing() => RunAsync(DebianRoot.Testing);

    private static async Task RunAsync(string suite)
    {
        await using var site = await Datacenter.OfAsync(suite);
        DebianMachine[] planes = [await site.AddAsync("cp1", 1), await site.AddAsync("cp2", 2), await site.AddAsync("cp3", 3)];
        DebianMachine[] workers = [await site.AddAsync("worker-1", 2), await site.AddAsync("worker-2", 3)];
        site.Print(await planes[0].MustAsync("dpkg-query --show systemd etcd-server containerd runc | xargs"));

        await FormAsync(site, planes, workers);
        await DeployAsync(site, workers);
        await AnswersAcrossZonesAsync(site, workers);
        await NothingIsWrongAsync(site, planes[0]);
        await SurviveAsync(site, planes, workers);
        await RestoreAsync(site, planes, await ProvenBackupAsync(site, planes[0]));
        await AnswersAcrossZonesAsync(site, workers);
        await NothingIsWrongAsync(site, planes[2]);
        site.HasPassed = true;
    }

    /// <summary>No command is given an address. The endpoint's balancer starts after <c>init</c>, whose CA it needs.</summary>
    private static async Task FormAsync(Datacenter site, DebianMachine[] planes, DebianMachine[] workers)
    {
        var init = await planes[0].MustAsync($"{Proxy} ballast init --control-plane-endpoint {RoutedNetwork.Router} --upload-certs");
        site.Print("init has ended");
        File.Copy(planes[0].PathOf("/etc/kubernetes/admin.conf"), $"{site.Folder}/admin.conf");
        File.Copy(planes[0].PathOf("/etc/kubernetes/pki/ca.crt"), $"{site.Folder}/ca.crt");
        site.Network.Start(
            TestCluster.Program,
            "load-balancer",
            $"--bind-address={RoutedNetwork.Router}",
            $"--backends={string.Join(',', planes.Select(plane => $"{plane.Address}:6443"))}",
            $"--certificate-authority={site.Folder}/ca.crt"
        );
        await TestCluster.EventuallyAsync(() => site.KubectlAsync("get --raw /readyz")!, Timeout, "the endpoint answers");

        var joins = JoinCommand().Matches(init);
        foreach (var plane in planes[1..])
            await plane.MustAsync($"{Proxy} {joins[1].Value}");
        await Task.WhenAll(workers.Select(worker => worker.MustAsync($"{Proxy} {joins[0].Value}")));
        site.Print("all have joined");
        var addresses = string.Join(' ', planes.Concat(workers).Select(machine => machine.Address));
        await TestCluster.EventuallyAsync(
            async () => await site.KubectlAsync("get nodes -o 'jsonpath={.items[*].status.addresses[0].address}'") == addresses,
            Timeout,
            $"the nodes have the addresses {addresses}"
        );
    }

    /// <summary>A web server on each worker, which answers with its node's name, and has a file of many packets.</summary>
    internal static async Task DeployAsync(Datacenter site, DebianMachine[] workers)
    {
        foreach (var worker in workers)
        {
            await ContainerCluster.WriteBusyboxAsync(worker.PathOf("/srv/busybox.tar"), ContainerCluster.Image);
            await worker.MustAsync("ballast image load /srv/busybox.tar");
            await site.KubectlAsync("apply --validate=false -f -", Application(worker.Name));
        }
    }

    internal static async Task AnswersAcrossZonesAsync(Datacenter site, DebianMachine[] workers)
    {
        foreach (var (from, to) in workers.Zip(Enumerable.Reverse(workers)))
        {
            var ask = $"wget -qO- http://{to.Name}; wget -qO- http://{to.Name}/large | wc -c";
            await TestCluster.EventuallyAsync(
                async () => await site.KubectlAsync($"exec deployment/{from.Name} -- timeout 10 sh -ec '{ask}'") == $"{to.Name}\n1000000",
                Timeout,
                $"the Service on {to.Name} answers a pod on {from.Name}"
            );
        }
        site.Print("the application answers across zones");
    }

    /// <summary>The one that is killed has led everything so far.</summary>
    private static async Task SurviveAsync(Datacenter site, DebianMachine[] planes, DebianMachine[] workers)
    {
        await planes[0].SwitchOffAsync();
        site.Print("cp1 is off");
        await TestCluster.EventuallyAsync(() => site.KubectlAsync("scale deployment worker-1 --replicas 2")!, Timeout, "a write succeeds");
        await TestCluster.EventuallyAsync(
            async () => await site.KubectlAsync("get deployment worker-1 -o 'jsonpath={.status.readyReplicas}'") == "2",
            Timeout,
            "another pod is made, scheduled and started"
        );
        await AnswersAcrossZonesAsync(site, workers);
        Assert.Equal(3, (await planes[1].RunAsync("ballast status")).Code);

        await planes[0].SwitchOnAsync();
        await NothingIsWrongAsync(site, planes[0]);
    }

    /// <returns>The path of its snapshot on that control plane.</returns>
    private static async Task<string> ProvenBackupAsync(Datacenter site, DebianMachine plane)
    {
        await site.KubectlAsync("create configmap kept");
        await plane.MustAsync(
            """
            umask 077; head -c 32 /dev/urandom | base64 >/srv/backup.key
            ballast etcd snapshot schedule '0 0 1 1 *' --target /srv/backups --key /srv/backup.key
            """
        );
        await TestCluster.EventuallyAsync(
            async () => (await plane.RunAsync("ls /srv/backups/*.proof.json")).Code == 0,
            Timeout,
            "the first backup has a verdict"
        );
        Assert.Matches(@"\bproven\b", await plane.MustAsync("ballast etcd snapshot list"));
        site.Print("a backup is proven");
        return await plane.MustAsync("ls /srv/backups/*.db.gz.age");
    }

    /// <summary>As the runbook says.</summary>
    private static async Task RestoreAsync(Datacenter site, DebianMachine[] planes, string snapshot)
    {
        await site.KubectlAsync("delete configmap kept");
        await site.KubectlAsync("create configmap later");
        await planes[0].MustAsync($"{Proxy} ballast etcd snapshot restore {snapshot} --yes");
        foreach (var plane in planes[1..])
            await plane.MustAsync($"{Proxy} ballast etcd replace");
        var found = await TestCluster.EventuallyAsync(
            () => site.KubectlAsync("get configmap kept later --ignore-not-found -o name")!,
            Timeout,
            "the API is back"
        );
        Assert.Equal("configmap/kept", found);
        site.Print("the backup is restored");
    }

    private static async Task NothingIsWrongAsync(Datacenter site, DebianMachine plane)
    {
        await TestCluster.EventuallyAsync(() => plane.MustAsync($"{Proxy} ballast status")!, Timeout, $"status on {plane.Name} is content");
        site.Print("nothing is wrong");
    }

    private static string Application(string node) =>
        $$$"""
            apiVersion: v1
            kind: Service
            metadata: {name: {{{node}}}}
            spec: {selector: {app: {{{node}}}}, ports: [{port: 80, targetPort: 8080}]}
            ---
            apiVersion: apps/v1
            kind: Deployment
            metadata: {name: {{{node}}}}
            spec:
              selector: {matchLabels: {app: {{{node}}} }}
              template:
                metadata: {labels: {app: {{{node}}} }}
                spec:
                  nodeSelector: {kubernetes.io/hostname: {{{node}}}}
                  containers:
                  - name: web
                    image: {{{ContainerCluster.Image}}}
                    command: [sh, -c, "cd /tmp; echo {{{node}}} >index.html; head -c 1000000 /dev/zero >large; exec httpd -f -p 8080"]
                    readinessProbe: {httpGet: {port: 8080}, periodSeconds: 2, timeoutSeconds: 10}
                    resources: {limits: {memory: 64Mi}}
            """;

    [GeneratedRegex("ballast join .*")]
    private static partial Regex JoinCommand();
}
