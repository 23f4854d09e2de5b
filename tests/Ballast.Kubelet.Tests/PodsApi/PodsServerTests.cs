using System.Buffers;
using Ballast.ApiMachinery.Protobuf;
using Ballast.Kubelet.Plugins;
using Ballast.Kubelet.Tests.Cri;
using Ballast.Testing;
using Google.Protobuf;
using Grpc.Core;
using k8s;
using k8s.Models;
using Wire = global::KubeletPods.V1Alpha1;

namespace Ballast.Kubelet.Tests.PodsApi;

public sealed class PodsServerTests : KubeletOnFakeCri
{
    private const string Spec = "containers: [{name: app, image: image}]";

    private string Socket => Folder["pods-api/pods-api.sock"];

    [Fact]
    public async Task Pods_are_listed_and_found_with_their_status()
    {
        Run(Runtime);
        var pod = await RunPodAsync("pod", Spec);
        using var connection = new PluginConnection(Socket);
        var client = new Wire.Pods.PodsClient(connection.Channel);

        var listed = Decode(Assert.Single((await client.ListPodsAsync(new(), cancellationToken: Cancel)).Pods));
        var found = Decode((await client.GetPodAsync(new() { PodUID = pod.Uid() }, cancellationToken: Cancel)).Pod);

        Assert.All([listed, found], p => Assert.Equal((pod.Uid(), "image", true), (p.Uid(), p.Spec.Containers[0].Image, IsReady(p))));
        Assert.Equal(StatusCode.NotFound, await CodeOfAsync(client.GetPodAsync(new() { PodUID = "other" }, cancellationToken: Cancel)));
    }

    [Fact]
    public async Task A_watch_begins_with_what_is_there_and_follows_a_pod_to_its_end()
    {
        Run(Runtime);
        await RunPodAsync("old", Spec);
        using var connection = new PluginConnection(Socket);
        using var watch = new Wire.Pods.PodsClient(connection.Channel).WatchPods(
            new(),
            deadline: DateTime.UtcNow.AddMinutes(1),
            cancellationToken: Cancel
        );
        Assert.Equal(["Added old True", "InitialSyncComplete"], [await NextAsync(), await NextAsync()]);

        await RunPodAsync("new", Spec);
        await UntilAsync("Added new");
        await Pods.MergePatchAsync("default", "old", """{"metadata": {"labels": {"a": "b"}}}""", Cancel);
        await UntilAsync("Modified old True");
        await Pods.DeleteAsync("default", "new", null, Cancel);
        await UntilAsync("Deleted new");

        async Task<string> NextAsync()
        {
            Assert.True(await watch.ResponseStream.MoveNext(Cancel));
            var (type, bytes) = (watch.ResponseStream.Current.Type, watch.ResponseStream.Current.Pod);
            return bytes.IsEmpty ? $"{type}" : $"{type} {Decode(bytes).Name()} {IsReady(Decode(bytes))}";
        }

        async Task UntilAsync(string start)
        {
            while (!(await NextAsync()).StartsWith(start, StringComparison.Ordinal)) { }
        }
    }

    [Fact]
    public async Task A_kubelet_that_has_not_heard_of_its_pods_does_not_say_that_it_has_none()
    {
        Server.Intercept = async (request, cancel) =>
        {
            if (request.RequestUri!.AbsolutePath == "/api/v1/pods")
                await Task.Delay(Timeout.Infinite, cancel);
            return null;
        };
        Run(Runtime);
        await Eventually.TrueAsync(() => File.Exists(Socket), "the socket");
        using var connection = new PluginConnection(Socket);

        var call = new Wire.Pods.PodsClient(connection.Channel).ListPodsAsync(new(), cancellationToken: Cancel);

        Assert.Equal(StatusCode.FailedPrecondition, await CodeOfAsync(call));
    }

    private static async Task<StatusCode> CodeOfAsync<T>(AsyncUnaryCall<T> call) =>
        (await Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync)).StatusCode;

    private static V1Pod Decode(ByteString message)
    {
        var enveloped = new ArrayBufferWriter<byte>();
        ProtobufKind.Find(new("", "v1", "Pod"))!.WriteObject(enveloped, message.Span);
        return KubernetesJson.Deserialize<V1Pod>(ProtobufObject.Decode(enveloped.WrittenSpan).ToJsonString());
    }
}
