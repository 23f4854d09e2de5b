using System.Runtime.CompilerServices;
using System.Text;
using System.Threading.Channels;
using Ballast.ApiMachinery.Protobuf;
using Ballast.ApiMachinery.Serialization;
using Ballast.Kubelet.Plugins;
using Ballast.Kubelet.Pods;
using Google.Protobuf;
using Grpc.Core;
using k8s.Models;
using Wire = global::KubeletPods.V1Alpha1;

namespace Ballast.Kubelet.PodsApi;

/// <summary>Tells agents on the node its pods and their status, without the API server, on <c>pods-api/pods-api.sock</c>.</summary>
/// <param name="podsKnown">Completes once every pod of the API has been given to <paramref name="workers"/>.</param>
internal sealed class PodsServer(PodWorkers workers, PodStatuses statuses, Task podsKnown, PodEnvironment environment)
{
    private volatile bool _isReady;

    public Task RunAsync(CancellationToken cancel) =>
        new GrpcServer(
            Path.Combine(environment.Folders.Root, "pods-api", "pods-api.sock"),
            (method, request, _) => Task.FromResult(Answer(method, request)),
            environment.Logs
        )
        {
            Streams = { ["/v1alpha1.Pods/WatchPods"] = WatchAsync },
        }.RunAsync(cancel);

    private IMessage? Answer(string method, byte[] request) =>
        method switch
        {
            "/v1alpha1.Pods/ListPods" => new Wire.ListPodsResponse { Pods = { Current().Values.Select(Encode) } },
            "/v1alpha1.Pods/GetPod" => Get(Wire.GetPodRequest.Parser.ParseFrom(request).PodUID),
            _ => null,
        };

    private Wire.GetPodResponse Get(string uid) =>
        Current().TryGetValue(uid, out var entry)
            ? new() { Pod = Encode(entry) }
            : throw new RpcException(new(StatusCode.NotFound, $"pod with UID {uid} not found"));

    /// <summary>Nothing is queued: a client that reads slowly gets the newest state of each pod, where upstream cuts it off.</summary>
    private async IAsyncEnumerable<IMessage> WatchAsync([EnumeratorCancellation] CancellationToken cancel)
    {
        var changes = Channel.CreateBounded<string>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
        var sent = new Dictionary<string, (PodStatusEntry Entry, ByteString Bytes)>();
        statuses.Changed += Wake;
        try
        {
            foreach (var change in Changes(sent))
                yield return change;
            yield return new Wire.WatchPodsEvent { Type = Wire.EventType.InitialSyncComplete };
            await foreach (var _ in changes.Reader.ReadAllAsync(cancel))
            foreach (var change in Changes(sent))
                yield return change;
        }
        finally
        {
            statuses.Changed -= Wake;
        }

        void Wake(string uid) => changes.Writer.TryWrite(uid);
    }

    /// <param name="sent">What the client has, by uid. It is brought up to date.</param>
    private IEnumerable<Wire.WatchPodsEvent> Changes(Dictionary<string, (PodStatusEntry Entry, ByteString Bytes)> sent)
    {
        var current = Current();
        foreach (var (uid, last) in sent.Where(pod => !current.ContainsKey(pod.Key)).ToList())
        {
            sent.Remove(uid);
            yield return new() { Type = Wire.EventType.Deleted, Pod = last.Bytes };
        }
        foreach (var (uid, entry) in current)
        {
            var isKnown = sent.TryGetValue(uid, out var last);
            var bytes = ReferenceEquals(last.Entry, entry) ? last.Bytes : Encode(entry);
            sent[uid] = (entry, bytes);
            if (bytes != last.Bytes)
                yield return new() { Type = isKnown ? Wire.EventType.Modified : Wire.EventType.Added, Pod = bytes };
        }
    }

    /// <summary>After a restart, a pod that is not known yet would look like one that is gone.</summary>
    private SortedDictionary<string, PodStatusEntry> Current()
    {
        _isReady = _isReady || (podsKnown.IsCompletedSuccessfully && workers.Pods.All(pod => statuses.Find(pod.Uid()) is not null));
        return _isReady
            ? new(statuses.All.ToDictionary(entry => entry.Pod.Uid()), StringComparer.Ordinal)
            : throw new RpcException(new(StatusCode.FailedPrecondition, "the kubelet does not know all of its pods yet"));
    }

    private static ByteString Encode(PodStatusEntry entry)
    {
        var json = JsonCodec.Api.Serialize(entry.Pod with { Status = entry.Status });
        return UnsafeByteOperations.UnsafeWrap(ProtobufKind.Find(new("", "v1", "Pod"))!.Encode(Encoding.UTF8.GetBytes(json)));
    }
}
