using System.Net;
using System.Text;
using System.Text.Json;
using Ballast.Client;
using Ballast.Client.Volumes;
using k8s.Autorest;

namespace Ballast.Backups.Volumes;

/// <summary>Has a node do a job.</summary>
/// <returns>The node's result, or a failure that says why there is none.</returns>
internal delegate Task<VolumeJobResult> RunOnNode(string node, VolumeJob job, CancellationToken cancel);

/// <summary>Sends jobs to kubelets through the API server, which knows where they are and whether to trust them.</summary>
internal sealed class KubeletJobs(ApiClient api, TimeProvider time)
{
    private const int MostResultBytes = 64 << 10;

    /// <summary>A kubelet sends a line feed every few seconds.</summary>
    private static readonly TimeSpan Stall = TimeSpan.FromMinutes(1);

    /// <inheritdoc cref="RunOnNode"/>
    public async Task<VolumeJobResult> RunAsync(string node, VolumeJob job, CancellationToken cancel)
    {
        using var limit = new CancellationTokenSource(ResticRepository.Limit, time);
        using var stall = new CancellationTokenSource(Stall, time);
        using var any = CancellationTokenSource.CreateLinkedTokenSource(cancel, limit.Token, stall.Token);
        try
        {
            using var body = new StringContent(VolumeBackups.Json.Serialize(job), Encoding.UTF8, "application/json");
            using var answer = await api.PostRawAsync(
                $"/api/v1/nodes/{Uri.EscapeDataString(node)}/proxy/{VolumeJob.Path}",
                body,
                any.Token
            );
            var result = await ReadAsync(await answer.Content.ReadAsStreamAsync(any.Token), stall, any.Token);
            return VolumeBackups.Json.Deserialize<VolumeJobResult>(result) ?? throw new JsonException("it is null");
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return new() { Failure = limit.IsCancellationRequested ? "it was stopped after a day" : $"node {node} has stopped answering" };
        }
        catch (HttpOperationException old) when (old.Response is { StatusCode: HttpStatusCode.NotFound, Content: "404 page not found\n" })
        {
            return new() { Failure = $"the kubelet of node {node} cannot do that: it needs Ballast 0.13.0 or later" };
        }
        catch (Exception failed) when (failed.IsApiFailure || failed is JsonException)
        {
            cancel.ThrowIfCancellationRequested();
            return new() { Failure = $"node {node} cannot be asked: {failed.ApiMessage}" };
        }
    }

    private static async Task<byte[]> ReadAsync(Stream answer, CancellationTokenSource stall, CancellationToken cancel)
    {
        using var result = new MemoryStream();
        var buffer = new byte[4096];
        while (await answer.ReadAsync(buffer, cancel) is > 0 and var read)
        {
            stall.CancelAfter(Stall);
            result.Write(buffer.AsSpan(0, read).TrimStart((byte)'\n'));
            if (result.Length > MostResultBytes)
                throw new IOException("its answer is too long");
        }
        return result.Length > 0 ? result.ToArray() : throw new IOException("it has hung up before the job was done");
    }
}
