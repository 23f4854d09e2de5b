using Ballast.Kubelet.Configuration;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Tests.Cri;
using Ballast.Kubelet.UserNamespaces;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;
using Wire = global::Cri.V1;

namespace Ballast.Kubelet.Tests.UserNamespaces;

public sealed class UserNamespaceTests : KubeletOnFakeCri
{
    private const string Spec = "hostUsers: false\ncontainers: [{name: app, image: image}]";

    [Fact]
    public async Task Each_pod_has_ids_of_its_own_for_its_sandbox_containers_and_mounts()
    {
        await StartAsync();
        await RunPodAsync("first", Spec);
        var users = Fake.LastSandbox!.Config.Linux.SecurityContext.NamespaceOptions.UsernsOptions;

        await StopAsync();
        Run(Runtime);
        Fake.End(await RunningAsync("first"), 1, "Error");
        await RunPodAsync("second", Spec);
        await RunPodAsync("plain", "containers: [{name: app, image: image}]");

        var (first, ids) = (await ConfigAsync("first"), users.Uids.Single());
        Assert.Equal((Wire.NamespaceMode.Pod, 0u, 65536u, ids), (users.Mode, ids.ContainerId, ids.Length, users.Gids.Single()));
        Assert.Equal(users, UsersOf(first));
        Assert.All(first.Mounts, mount => Assert.Equal((ids, ids), (mount.UidMappings.Single(), mount.GidMappings.Single())));
        Assert.Equal(ids.HostId + 65536, UsersOf(await ConfigAsync("second")).Uids.Single().HostId);
        Assert.Null(UsersOf(await ConfigAsync("plain")));
        await UntilNodeAsync(node => node.RuntimeHandlers?[0].Features.UserNamespaces == true);

        static Wire.UserNamespace UsersOf(Wire.ContainerConfig config) => config.Linux.SecurityContext.NamespaceOptions.UsernsOptions;
    }

    [Fact]
    public async Task A_handler_without_user_namespaces_gets_no_such_pod()
    {
        await Client
            .Resources<V1RuntimeClass>()
            .CreateAsync(
                new()
                {
                    Metadata = new() { Name = "old" },
                    Handler = "old",
                },
                Cancel
            );
        await StartAsync();

        await CreatePodAsync("pod", "runtimeClassName: old\n" + Spec);

        await UntilEventAsync("FailedCreatePodSandBox", "does not support user namespaces");
        Assert.Empty(Fake.Sandboxes);
    }

    [Fact]
    public async Task A_pod_gets_as_many_ids_as_are_configured()
    {
        await StartAsync(o => o with { Containers = o.Containers with { IdsPerPod = 131072 } });
        await RunPodAsync("pod", Spec);
        var ids = Fake.LastSandbox!.Config.Linux.SecurityContext.NamespaceOptions.UsernsOptions.Uids.Single();
        Assert.Equal((131072u, 0u), (ids.Length, ids.HostId % 131072));
    }

    [Fact]
    public void The_ids_are_the_kubelets_subordinate_ones_and_return_when_their_pod_has_ended()
    {
        var statuses = new PodStatuses();
        var manager = new UserNamespaceManager(new(Folder.Path), statuses, 65536, NullLogger.Instance, Folder.Path);
        File.WriteAllText(Folder["subuid"], "alice:100000:65536\nkubelet:655360:131072\n");
        Assert.Contains("the same range", Assert.Throws<RuntimeException>(() => Of("a")).Message, StringComparison.Ordinal);
        File.Copy(Folder["subuid"], Folder["subgid"]);

        Assert.Equal([655360, 720896, 655360], [Of("a"), Of("b"), Of("a")]);
        Assert.Contains("empty slot", Assert.Throws<RuntimeException>(() => Of("c")).Message, StringComparison.Ordinal);
        statuses.Set(new(Build.Pod("a"), new(), Terminated: true));
        Assert.Equal(655360, Of("c"));
        File.WriteAllText(Folder["pods/c/userns"], "");
        Assert.Equal(655360, Of("c"));

        long Of(string uid)
        {
            var pod = Build.Pod(uid);
            pod.Spec.HostUsers = false;
            return manager.For(pod)!.HostId;
        }
    }

    private async Task StartAsync(Func<KubeletOptions, KubeletOptions>? change = null)
    {
        Wire.RuntimeHandler[] handlers = [new() { Features = new() { UserNamespaces = true } }, new() { Name = "old" }];
        Fake.Abilities = new() { RuntimeHandlers = { handlers } };
        await ReconnectAsync();
        Run(Runtime, change);
    }
}
