using Ballast.Client;
using Ballast.ComponentBase.Commands;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.Proxy.Nodes;

/// <summary>
/// A condition of this node that is bad while it holds, for <c>status</c>, <c>doctor</c> and <c>kubectl describe</c>. No controller acts
/// on it. A node that never had the trouble does not get the condition.
/// </summary>
internal sealed class NodeCondition(string type, ApiClient client, ClusterNodes nodes, ComponentContext context)
{
    private readonly ILogger _log = context.Logs.CreateLogger<NodeCondition>();
    private string? _unwritten;

    /// <summary>Writes only a change. After a failure, the next call tries again.</summary>
    public async Task ReportAsync(bool holds, string reason, string message, CancellationToken cancel)
    {
        var own = nodes.Own;
        var present = own?.Status?.Conditions?.FirstOrDefault(condition => condition.Type == type);
        if (own is null || (present is null ? !holds : present.Message == message))
            return;
        var isRetry = _unwritten == message;
        var now = context.Time.GetUtcNow().UtcDateTime;
        var status = holds ? "True" : "False";
        if (!isRetry)
            _log.Log(holds ? LogLevel.Warning : LogLevel.Information, "The pod network: {Message}", message);
        var wanted = new V1NodeCondition
        {
            Type = type,
            Status = status,
            Reason = reason,
            Message = message,
            LastHeartbeatTime = now,
            LastTransitionTime = present?.Status == status ? present.LastTransitionTime : now,
        };
        try
        {
            var patch = new V1Node { Status = new() { Conditions = [wanted] } };
            await client.Resources<V1Node>().StrategicMergePatchAsync(null, own.Name(), patch, cancel, "status");
            _unwritten = null;
        }
        catch (Exception failure) when (failure.IsApiFailure)
        {
            if (!isRetry)
                _log.LogWarning("Cannot set the condition {Type}: {Message}", type, failure.ApiMessage);
            _unwritten = message;
        }
    }
}
