using System.Text.Json;
using Ballast.Client.Volumes;
using Ballast.ComponentBase.Serving;
using Ballast.ComponentBase.Waiting;
using Microsoft.AspNetCore.Http;

namespace Ballast.Kubelet.Volumes.Backups;

/// <summary>Serves <see cref="VolumeJob.Path"/>.</summary>
internal static class VolumeJobEndpoint
{
    /// <summary>By this the controller tells a long job from a dead node.</summary>
    private static readonly TimeSpan Heartbeat = TimeSpan.FromSeconds(5);

    /// <param name="jobs">Null on a node whose pods have no volumes.</param>
    public static async Task HandleAsync(HttpContext http, VolumeJobs? jobs, TimeProvider time)
    {
        if (jobs is null)
            throw new RequestRefusedException(StatusCodes.Status400BadRequest, "this node runs no containers, so it has no volumes");
        var job = await ReadAsync(http);
        var running = Task.Run(() => jobs.RunAsync(job, http.RequestAborted));
        http.Response.ContentType = "application/json";
        do
        {
            await http.Response.WriteAsync("\n");
            await http.Response.Body.FlushAsync();
        } while (!await running.EndsWithinAsync(Heartbeat, time));
        await http.Response.WriteAsync(VolumeBackups.Json.Serialize(await running));
    }

    private static async Task<VolumeJob> ReadAsync(HttpContext http)
    {
        VolumeJob? job;
        try
        {
            job = await JsonSerializer.DeserializeAsync(http.Request.Body, VolumeBackups.Json.TypeInfo<VolumeJob>(), http.RequestAborted);
        }
        catch (JsonException wrong)
        {
            throw new RequestRefusedException(StatusCodes.Status400BadRequest, $"the body is not a job: {wrong.Message}");
        }
        // The first becomes a path, and the second an argument of restic.
        if (job is null || !LocalVolumes.IsVolume(job.Volume))
            throw new RequestRefusedException(StatusCodes.Status400BadRequest, "the job names no local-path volume");
        var isSnapshotValid = job.Snapshot?.All(char.IsAsciiHexDigitLower) ?? job.Action == VolumeAction.Backup;
        if (!isSnapshotValid)
            throw new RequestRefusedException(StatusCodes.Status400BadRequest, "the job names no snapshot");
        return job;
    }
}
