using Wire = global::Cri.V1;

namespace Ballast.Kubelet.Runtimes.Cri;

/// <summary>Whether the runtime can run pods, by its status and by how long it has failed to answer.</summary>
internal sealed class CriHealth(Action errorChanged, TimeProvider time, ILogger logger)
{
    /// <summary>As upstream. Containers run on while their runtime restarts, so that must not take the node out of service.</summary>
    private static readonly TimeSpan OutageTolerance = TimeSpan.FromSeconds(30);

    private bool _answers;
    private long? _answeredAt;

    public string? Error { get; private set; } = "container runtime is down";

    /// <summary>Why pods cannot get a network of their own, as the runtime last said; null if they can.</summary>
    public string? NetworkError { get; private set; }

    /// <summary>False also during an outage that is still tolerated.</summary>
    public bool IsWell => _answers && Error is null;

    public void NoteStatus(Wire.StatusResponse status)
    {
        NetworkError = Trouble("NetworkReady", "container runtime network");
        SetError(Trouble("RuntimeReady", "container runtime") ?? NetworkError);
        _answers = true;
        _answeredAt = time.GetTimestamp();

        string? Trouble(string type, string what) =>
            status.Status.Conditions.FirstOrDefault(c => !c.Status && c.Type == type) is { } failed
                ? $"{what} not ready: {type}=false reason:{failed.Reason} message:{failed.Message}"
                : null;
    }

    public void NoteFailure(string why)
    {
        if (_answeredAt is not { } last || time.GetElapsedTime(last) >= OutageTolerance)
            SetError($"container runtime is down: {why}");
        else if (_answers)
            logger.LogWarning("The container runtime has failed, trying again: {Error}", why);
        _answers = false;
    }

    private void SetError(string? error)
    {
        if (Error == error)
            return;
        if (error is not null)
            logger.LogWarning("The node cannot run pods: {Error}", error);
        Error = error;
        errorChanged();
    }
}
