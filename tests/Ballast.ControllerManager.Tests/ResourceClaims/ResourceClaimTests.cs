using Ballast.ControllerManager.ResourceClaims;
using Ballast.Testing;
using k8s.Models;

namespace Ballast.ControllerManager.Tests.ResourceClaims;

public sealed class ResourceClaimTests : IAsyncDisposable
{
    private const string Finalizer = "resource.kubernetes.io/delete-protection";

    private readonly Cluster _cluster = new();

    [Fact]
    public async Task A_pod_gets_a_claim_of_its_own_from_the_template()
    {
        await CreateTemplateAsync();
        await _cluster.RunAsync(c => new ResourceClaimController(c));

        var pod = await CreatePodAsync("trainer", template: "gpu");

        var claim = await GeneratedAsync("trainer");
        Assert.StartsWith("trainer-device-", claim.Metadata.Name, StringComparison.Ordinal);
        var owner = Assert.Single(claim.Metadata.OwnerReferences);
        Assert.Equal(("Pod", pod.Metadata.Uid, true), (owner.Kind, owner.Uid, owner.Controller));
        Assert.Null(owner.BlockOwnerDeletion);
        Assert.Equal("device", claim.Metadata.Annotations["resource.kubernetes.io/pod-claim-name"]);
        Assert.Equal("ml", claim.Metadata.Labels["team"]);
        Assert.Equal("gpu.example.com", claim.Spec.Devices.Requests.Single().Exactly.DeviceClassName);
    }

    [Fact]
    public async Task A_template_that_is_missing_is_told_of_and_waited_for()
    {
        await _cluster.RunAsync(c => new ResourceClaimController(c));
        await CreatePodAsync("trainer", template: "gpu");
        const string told =
            "Warning FailedResourceClaimCreation PodResourceClaim device: "
            + "resource claim template \"gpu\": resourceclaimtemplate.resource.k8s.io \"gpu\" not found";
        await _cluster.Events.UntilAsync(told);

        await CreateTemplateAsync();

        await GeneratedAsync("trainer");
    }

    [Fact]
    public async Task No_second_claim_is_made_where_the_pods_status_could_not_be_written()
    {
        await CreateTemplateAsync();
        var refused = 0;
        _cluster.Server.Intercept = (request, _) =>
            request.Method == HttpMethod.Patch && Interlocked.Increment(ref refused) <= 3
                ? throw new HttpRequestException("the connection was reset")
                : Task.FromResult<HttpResponseMessage?>(null);
        await _cluster.RunAsync(c => new ResourceClaimController(c));

        await CreatePodAsync("trainer", template: "gpu");

        await GeneratedAsync("trainer");
        Assert.Single(await _cluster.ListAsync<Resourcev1ResourceClaim>());
    }

    [Fact]
    public async Task A_generated_claim_that_somebody_deletes_is_made_anew()
    {
        await CreateTemplateAsync();
        await _cluster.RunAsync(c => new ResourceClaimController(c));
        await CreatePodAsync("trainer", template: "gpu");
        var first = await GeneratedAsync("trainer");

        await _cluster.Client.Resources<Resourcev1ResourceClaim>().DeleteAsync("default", first.Metadata.Name, null, Cluster.Cancel);

        await _cluster.UntilAsync(
            async () => (await FindGeneratedAsync("trainer")) is { } now && now.Metadata.Uid != first.Metadata.Uid,
            "another claim"
        );
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_devices_are_given_back_when_the_last_pod_is_done(bool isDeleted)
    {
        var first = await CreatePodAsync("first", claim: "shared");
        var second = await CreatePodAsync("second", claim: "shared");
        await AllocateAsync("shared", first, second);
        await _cluster.RunAsync(c => new ResourceClaimController(c));

        await EndAsync("first", isDeleted);
        await UntilClaimAsync("shared", c => c.Status.ReservedFor is [{ Name: "second" }] && c.Status.Allocation is not null);

        await EndAsync("second", isDeleted);
        await UntilClaimAsync("shared", c =>
            !(c.Status.ReservedFor?.Count > 0) && c.Status.Allocation is null && !(c.Metadata.Finalizers?.Count > 0)
        );
    }

    [Fact]
    public async Task A_claim_that_is_allocated_and_not_reserved_yet_keeps_its_devices()
    {
        await AllocateAsync("shared");
        var pod = await CreatePodAsync("gone", claim: "other");
        await AllocateAsync("other", pod);
        await _cluster.RunAsync(c => new ResourceClaimController(c));

        await EndAsync("gone", isDeleted: true);

        await UntilClaimAsync("other", c => c.Status.Allocation is null);
        Assert.NotNull((await _cluster.GetAsync<Resourcev1ResourceClaim>("shared")).Status.Allocation);
    }

    [Fact]
    public async Task A_deleted_claim_goes_when_nobody_uses_it()
    {
        var pod = await CreatePodAsync("user", claim: "shared");
        await AllocateAsync("shared", pod);
        await _cluster.RunAsync(c => new ResourceClaimController(c));
        var claims = _cluster.Client.Resources<Resourcev1ResourceClaim>();
        await claims.DeleteAsync("default", "shared", null, Cluster.Cancel);
        Assert.NotNull(await claims.FindAsync("default", "shared", Cluster.Cancel));

        await EndAsync("user", isDeleted: false);

        await _cluster.UntilAsync(async () => await claims.FindAsync("default", "shared", Cluster.Cancel) is null, "the claim's end");
    }

    [Fact]
    public async Task A_generated_claim_goes_with_the_work_of_its_pod()
    {
        await CreateTemplateAsync();
        await _cluster.RunAsync(c => new ResourceClaimController(c));
        await CreatePodAsync("trainer", template: "gpu");
        await GeneratedAsync("trainer");

        await EndAsync("trainer", isDeleted: false);

        await _cluster.UntilAsync(async () => (await _cluster.ListAsync<Resourcev1ResourceClaim>()).Count == 0, "the claim's end");
    }

    [Fact]
    public async Task A_claim_is_reserved_for_a_pod_that_the_scheduler_did_not_bind()
    {
        await AllocateAsync("shared");
        await _cluster.RunAsync(c => new ResourceClaimController(c));

        var pod = await CreatePodAsync("bound", claim: "shared", node: "node-1");

        await UntilClaimAsync("shared", c => c.Status.ReservedFor?.Any(r => r.Uid == pod.Metadata.Uid && r.Resource == "pods") == true);
    }

    [Fact]
    public void Long_names_are_shortened_in_proportion()
    {
        Assert.Equal("trainer-device-", GeneratedClaims.PrefixOf("trainer", "device"));
        var prefix = GeneratedClaims.PrefixOf(new('p', 63), new('c', 21));
        Assert.Equal($"{new string('p', 41)}-{new string('c', 13)}", prefix);
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private Task CreateTemplateAsync() =>
        _cluster
            .Client.Resources<V1ResourceClaimTemplate>()
            .CreateAsync(
                new()
                {
                    Metadata = new() { Name = "gpu", NamespaceProperty = "default" },
                    Spec = new()
                    {
                        Metadata = new() { Labels = new Dictionary<string, string> { ["team"] = "ml" } },
                        Spec = new()
                        {
                            Devices = new()
                            {
                                Requests =
                                [
                                    new()
                                    {
                                        Name = "gpu",
                                        Exactly = new() { DeviceClassName = "gpu.example.com" },
                                    },
                                ],
                            },
                        },
                    },
                },
                Cluster.Cancel
            );

    private Task<V1Pod> CreatePodAsync(string name, string? template = null, string? claim = null, string? node = null)
    {
        var pod = Make.Pod(name, name);
        var entry = new V1PodResourceClaim
        {
            Name = "device",
            ResourceClaimTemplateName = template,
            ResourceClaimName = claim,
        };
        return _cluster
            .Client.Resources<V1Pod>()
            .CreateAsync(pod with { Spec = pod.Spec with { ResourceClaims = [entry], NodeName = node } }, Cluster.Cancel);
    }

    /// <summary>As the scheduler does it.</summary>
    private async Task AllocateAsync(string name, params V1Pod[] users)
    {
        var claims = _cluster.Client.Resources<Resourcev1ResourceClaim>();
        await claims.CreateAsync(
            new()
            {
                Metadata = new()
                {
                    Name = name,
                    NamespaceProperty = "default",
                    Finalizers = [Finalizer],
                },
                Spec = new(),
                Status = new()
                {
                    Allocation = new() { Devices = new() },
                    ReservedFor =
                    [
                        .. users.Select(u => new V1ResourceClaimConsumerReference
                        {
                            Resource = "pods",
                            Name = u.Metadata.Name,
                            Uid = u.Metadata.Uid,
                        }),
                    ],
                },
            },
            Cluster.Cancel
        );
    }

    private async Task EndAsync(string pod, bool isDeleted)
    {
        var pods = _cluster.Client.Resources<V1Pod>();
        if (isDeleted)
            await pods.DeleteAsync("default", pod, new() { GracePeriodSeconds = 0 }, Cluster.Cancel);
        else
            await pods.MergePatchAsync("default", pod, new { status = new { phase = "Succeeded" } }, Cluster.Cancel, "status");
    }

    private async Task<Resourcev1ResourceClaim?> FindGeneratedAsync(string pod) =>
        (await _cluster.GetAsync<V1Pod>(pod)).Status.ResourceClaimStatuses?.SingleOrDefault()?.ResourceClaimName is { } name
            ? await _cluster.Client.Resources<Resourcev1ResourceClaim>().FindAsync("default", name, Cluster.Cancel)
            : null;

    private async Task<Resourcev1ResourceClaim> GeneratedAsync(string pod)
    {
        Resourcev1ResourceClaim? claim = null;
        await _cluster.UntilAsync(async () => (claim = await FindGeneratedAsync(pod)) is not null, $"the claim of {pod}");
        return claim!;
    }

    private Task UntilClaimAsync(string name, Func<Resourcev1ResourceClaim, bool> holds) =>
        _cluster.UntilAsync(async () => holds(await _cluster.GetAsync<Resourcev1ResourceClaim>(name)), $"what becomes of {name}");
}
