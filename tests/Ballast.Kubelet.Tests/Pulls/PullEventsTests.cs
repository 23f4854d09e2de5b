using Ballast.Kubelet.Tests.Cri;
using Grpc.Core;

namespace Ballast.Kubelet.Tests.Pulls;

/// <summary>What <c>kubectl describe</c> says of a pod's images.</summary>
public sealed class PullEventsTests : KubeletOnFakeCri
{
    [Fact]
    public async Task Each_reason_to_wait_for_an_image_is_a_warning()
    {
        Fake.PullRefusal = "no such image";
        Run(Runtime);
        await CreateWithAsync(
            $$"""
            imagePullSecrets: [{name: lost}, {name: gone}]
            containers:
            - {name: a, image: absent}
            - {name: b, image: absent, imagePullPolicy: Never}
            - {name: c, image: example.com/Team/app:V1}
            - {name: d, image: {{new string('a', 64)}} }
            - {name: e, image: "http://example.com/app"}
            """
        );

        foreach (var reason in new[] { "ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull", "InvalidImageName" })
            await UntilEventAsync("Failed", $"Error: {reason}");
        await UntilEventAsync("Failed", "Failed to pull image \"absent\": rpc error: code = NotFound desc = no such image");
        await UntilEventAsync("FailedToRetrieveImagePullSecret", "Unable to retrieve some image pull secrets (lost, gone); attempting");
        await UntilEventAsync("InspectFailed", "invalid reference format: repository name (Team/app) must be lowercase");
        await UntilEventAsync("InspectFailed", "cannot specify 64-byte hexadecimal strings");
        await UntilEventAsync("InspectFailed", "\"http://example.com/app\": invalid reference format");
    }

    [Theory]
    [InlineData("denied", "ErrImagePull: denied")]
    [InlineData("RegistryUnavailable", "RegistryUnavailable: image pull failed for absent because the registry is unavailable")]
    [InlineData(
        "SignatureValidationFailed: no key",
        "SignatureValidationFailed: image pull failed for absent because the signature validation failed: no key"
    )]
    public async Task The_runtime_can_name_why_a_pull_has_failed(string refusal, string expected)
    {
        Fake.BeforeCall = method => _ = method == "PullImage" ? throw new RpcException(new(StatusCode.Unknown, refusal)) : 0;
        Run(Runtime);
        await CreateWithAsync("containers: [{name: app, image: absent}]");

        var pod = await UntilApp(app => app.State?.Waiting?.Reason == "ImagePullBackOff", "its back-off");

        Assert.Equal($"Back-off pulling image \"absent\": {expected}", pod!.Status.ContainerStatuses[0].State.Waiting.Message);
    }

    [Fact]
    public async Task The_time_of_a_pull_is_written_as_Go_does()
    {
        Run(Runtime);
        await RunPodAsync("pod", "containers: [{name: app, image: absent}]");

        Assert.Matches(@" in (\d+ms|0s|[1-9][\d.]*s) \(", await Events.SingleAsync("Normal Pulled *"));
    }
}
