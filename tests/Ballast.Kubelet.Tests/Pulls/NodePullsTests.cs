using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Flags;
using Ballast.Kubelet.Configuration;
using Ballast.Kubelet.Pulls;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Tests.Cri;
using Ballast.Kubelet.Volumes;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;
using NSubstitute;

namespace Ballast.Kubelet.Tests.Pulls;

public sealed class NodePullsTests : KubeletOnFakeCri
{
    private const string Name = "example.test/team/app:1";

    private static readonly Image App = new("sha256:app", 1);

    private readonly PodsWithSecrets _cluster = new();
    private readonly IImageService _images = Substitute.For<IImageService>();

    public NodePullsTests() => _images.FindAsync(Arg.Any<string>(), Arg.Any<CancellationToken>()).Returns(App);

    [Fact]
    public async Task A_pod_without_the_secret_is_sent_to_the_registry_by_the_next_kubelet_too()
    {
        await Client.Resources<V1Secret>().CreateAsync(PodsWithSecrets.Secret("login", "example.test", "p"), Cancel);
        await CreateAsync(pod =>
            (pod.Metadata.Name, pod.Spec.Containers[0].Image, pod.Spec.ImagePullSecrets) = ("member", Name, [new() { Name = "login" }])
        );
        Run(Runtime);
        await Until("default", "member", IsReady, "the pull");
        await StopAsync();

        Fake.PullRefusal = "pull access denied";
        await CreateAsync(pod => pod.Spec.Containers[0].Image = Name);
        Run(Runtime);

        await UntilApp(app => app.State.Waiting?.Message?.EndsWith("pull access denied", StringComparison.Ordinal) == true, "the refusal");
    }

    [Fact]
    public async Task The_same_secret_or_the_same_password_is_proof()
    {
        var member = _cluster.Pod(("login", "example.test", "first"));
        await PullAsync(member);
        Assert.True(await MayUseAsync(_cluster.Pod(("copy", "example.test", "first"))));
        Assert.True(await MayUseAsync(_cluster.Pod(("login", "example.test", "rotated"))));
        Assert.False(await MayUseAsync(_cluster.Pod(("other", "example.test", "guess"))));
        Assert.False(await MayUseAsync(_cluster.Pod()));
        Assert.True(await Pulls().MayUseAsync(_images, new NoClusterObjects(), member, Name, App, Cancel));
        Assert.DoesNotContain("first", await File.ReadAllTextAsync(Folder["pulls.json"], Cancel), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_image_that_was_pulled_without_a_secret_is_for_everybody()
    {
        await PullAsync(_cluster.Pod(("login", "example.test", "p")));
        await PullAsync(_cluster.Pod());
        Assert.True(await MayUseAsync(_cluster.Pod()));
    }

    [Fact]
    public async Task An_image_that_an_administrator_has_loaded_is_for_everybody()
    {
        await PullAsync(_cluster.Pod(("login", "example.test", "p")));
        _images.IsLoadedAsync(App.Id, Arg.Any<CancellationToken>()).Returns(true);
        Assert.True(await MayUseAsync(_cluster.Pod()));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public async Task What_an_interrupted_pull_has_brought_does_not_pass_for_preloaded(bool wasThereBefore, bool mayUse)
    {
        _images
            .PullAsync(Name, Arg.Any<RegistryCredentials>(), Arg.Any<CancellationToken>())
            .Returns(Task.FromCanceled(new(canceled: true)));
        var member = _cluster.Pod(("login", "example.test", "p"));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            Pulls().PullAsync(_images, _cluster.Objects, member, Name, wasThereBefore ? App : null, Cancel)
        );
        Assert.Equal(mayUse, await Pulls().MayUseAsync(_images, _cluster.Objects, _cluster.Pod(), App.Id, App, Cancel));
    }

    [Theory]
    [InlineData("{\"pulled\": {")]
    [InlineData("{}")]
    public async Task With_damaged_records_every_image_is_verified(string damaged)
    {
        await File.WriteAllTextAsync(Folder["pulls.json"], damaged, Cancel);
        Assert.False(await MayUseAsync(_cluster.Pod()));
    }

    [Theory]
    [InlineData("NeverVerifyPreloadedImages", null, true, false)]
    [InlineData("NeverVerify", null, true, true)]
    [InlineData("AlwaysVerify", null, false, false)]
    [InlineData("NeverVerifyAllowlistedImages", "example.test/team/*", true, true)]
    [InlineData("NeverVerifyAllowlistedImages", "example.test/team/app", true, true)]
    [InlineData("NeverVerifyAllowlistedImages", "example.test/team", false, false)]
    public async Task The_policy_says_which_images_need_no_proof(string policy, string? allowed, bool preloaded, bool pulled)
    {
        var options = new PullOptions
        {
            Verification = Enum.Parse<VerificationPolicy>(policy),
            Allowlist = allowed is null ? [] : [allowed],
        };
        Assert.Equal(preloaded, await MayUseAsync(_cluster.Pod(), options));
        await PullAsync(_cluster.Pod(("login", "example.test", "p")));
        Assert.Equal(pulled, await MayUseAsync(_cluster.Pod(), options));
    }

    [Theory]
    [InlineData("alpine", "alpine", true)]
    [InlineData("alpine", "alpine:3", true)]
    [InlineData("team/*", "team/app:1", true)]
    [InlineData("alpine", "example.test/alpine", false)]
    public async Task The_allowlist_may_name_an_image_as_briefly_as_its_pod_does(string allowed, string image, bool mayUse)
    {
        var pulls = Pulls(new() { Verification = VerificationPolicy.NeverVerifyAllowlistedImages, Allowlist = [allowed] });
        Assert.Equal(mayUse, await pulls.MayUseAsync(_images, _cluster.Objects, _cluster.Pod(), image, App, Cancel));
    }

    [Theory]
    [InlineData("imagePullCredentialsVerificationPolicy: Never", "use NeverVerifyPreloadedImages or")]
    [InlineData("preloadedImagesVerificationAllowlist: [app]", "needs imagePullCredentialsVerificationPolicy")]
    [InlineData("preloadedImagesVerificationAllowlist: ['app:1']", "\"app:1\" is neither")]
    [InlineData("preloadedImagesVerificationAllowlist: ['example.test/a*']", "is neither")]
    public void A_wrong_policy_is_refused(string line, string words)
    {
        var text = $"apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\n{line}";
        Assert.Contains(
            words,
            Assert
                .Throws<UsageException>(() => new KubeletFlags(new FlagSet(new("kubelet"))).Read(ConfigurationFile.Parse(text, "file")))
                .Message,
            StringComparison.Ordinal
        );
    }

    /// <summary>A new one each time, so that only what is on the disk counts.</summary>
    private NodePulls Pulls(PullOptions? options = null) =>
        new(options ?? new(), new([], [], NullLogger.Instance), new(Folder["pulls.json"], NullLogger.Instance), TimeProvider.System);

    private Task<Image> PullAsync(V1Pod pod) => Pulls().PullAsync(_images, _cluster.Objects, pod, Name, null, Cancel);

    private Task<bool> MayUseAsync(V1Pod pod, PullOptions? options = null) =>
        Pulls(options).MayUseAsync(_images, _cluster.Objects, pod, Name, App, Cancel);
}
