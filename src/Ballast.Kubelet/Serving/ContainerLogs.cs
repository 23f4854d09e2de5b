using System.Globalization;
using Ballast.ApiMachinery.Objects;
using Ballast.ComponentBase.Serving;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Runtimes;
using k8s.Models;
using Microsoft.AspNetCore.Http;

namespace Ballast.Kubelet.Serving;

/// <summary>Answers <c>/containerLogs/NAMESPACE/POD/CONTAINER</c>, which is where <c>kubectl logs</c> ends up.</summary>
internal sealed class ContainerLogs(PodStatuses statuses, RuntimeSet runtimes, TimeProvider time)
{
    public async Task HandleAsync(HttpContext http, string ns, string podName, string containerName)
    {
        if (statuses.Find(ns, podName) is not { } entry)
        {
            await RefuseAsync(http, StatusCodes.Status404NotFound, $"pod \"{podName}\" does not exist");
            return;
        }
        if (entry.Pod.AllContainers.All(c => c.Name != containerName))
        {
            await RefuseAsync(http, StatusCodes.Status404NotFound, $"container \"{containerName}\" not found in pod \"{podName}\"");
            return;
        }
        if (!TryRead(http.Request.Query, out var options, out var previous, out var mistake))
        {
            await RefuseAsync(http, StatusCodes.Status400BadRequest, mistake);
            return;
        }
        var runtime = runtimes.For(entry.Pod);
        var state = PodState.Read(runtime, entry.Pod);
        var status = entry.Status.StatusOf(containerName);
        var container = previous ? Previous(runtime, state, status) : Current(state, containerName);
        if (container is null)
        {
            await RefuseAsync(
                http,
                StatusCodes.Status400BadRequest,
                previous
                    ? $"previous terminated container \"{containerName}\" in pod \"{podName}\" not found"
                    : $"container \"{containerName}\" in pod \"{podName}\" {WhyNone(status)}"
            );
            return;
        }
        http.Response.ContentType = "text/plain";
        try
        {
            if (options.Follow)
            {
                // The container may write nothing, and the client waits for the headers.
                HttpUpgrade.AllowSlowReader(http);
                await http.Response.Body.FlushAsync(http.RequestAborted);
            }
            await runtime.WriteLogAsync(container.Id, options, http.Response.Body, http.RequestAborted);
        }
        catch (OperationCanceledException) when (http.RequestAborted.IsCancellationRequested)
        {
            // The reader disconnected.
        }
        catch (RuntimeException gone) when (!http.Response.HasStarted)
        {
            await RefuseAsync(http, StatusCodes.Status404NotFound, gone.Message);
        }
    }

    private static Container? Current(PodState state, string name) =>
        state.Latest(name) is { State: not ContainerState.Created } latest ? latest : state.Previous(name);

    /// <summary>The run in <c>lastState</c>. While a container waits to be restarted, that is also its current one.</summary>
    private static Container? Previous(IRuntime runtime, PodState state, V1ContainerStatus? status) =>
        state.Containers.FirstOrDefault(c => $"{runtime.Name}://{c.Id}" == status?.LastState?.Terminated?.ContainerID);

    private static string WhyNone(V1ContainerStatus? status) =>
        status?.State switch
        {
            { Terminated: not null } => "is terminated",
            { Waiting.Reason: "ErrImagePull" } => "is waiting to start: image can't be pulled",
            { Waiting.Reason: "ImagePullBackOff" } => "is waiting to start: trying and failing to pull image",
            var other => $"is waiting to start: {other?.Waiting?.Reason ?? "ContainerCreating"}",
        };

    private bool TryRead(IQueryCollection query, out LogOptions options, out bool previous, out string mistake)
    {
        options = new LogOptions();
        mistake = "";
        previous = query.Flag("previous") == true;
        long? tailLines = null,
            limitBytes = null,
            sinceSeconds = null;
        if (
            !TryNumber(query, "tailLines", 0, ref tailLines, ref mistake)
            || !TryNumber(query, "limitBytes", 1, ref limitBytes, ref mistake)
            || !TryNumber(query, "sinceSeconds", 1, ref sinceSeconds, ref mistake)
        )
            return false;
        var now = time.GetUtcNow();
        // No log is older than the epoch.
        DateTimeOffset? since =
            sinceSeconds is { } seconds && seconds < now.ToUnixTimeSeconds() ? now - TimeSpan.FromSeconds(seconds) : null;
        if (query["sinceTime"].ToString() is { Length: > 0 } text)
        {
            if (!KubernetesTime.TryParse(text, out var at))
            {
                mistake = $"invalid sinceTime: \"{text}\"";
                return false;
            }
            since = at;
        }
        options = new LogOptions(query.Flag("follow") == true, tailLines, since, query.Flag("timestamps") == true, limitBytes);
        return true;
    }

    private static bool TryNumber(IQueryCollection query, string name, long least, ref long? number, ref string mistake)
    {
        if (query[name].ToString() is not { Length: > 0 } text)
            return true;
        if (!long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value) || value < least)
        {
            mistake = $"{name}: Invalid value: {text}: must be greater than or equal to {least}";
            return false;
        }
        number = value;
        return true;
    }

    /// <summary>The text becomes the message of a Status.</summary>
    private static Task RefuseAsync(HttpContext http, int status, string message) =>
        KubeletServer.AnswerAsync(http, status, message, end: "");
}
