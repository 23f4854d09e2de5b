namespace Ballast.Kubelet.Fencing;

/// <summary>
/// Ends the host unless it is set again in time. It goes on running when the kubelet ends. Failures are <see cref="IOException"/>s.
/// </summary>
internal interface IWatchdog : IDisposable
{
    /// <summary>For what the next kubelet must know. It is empty after a boot.</summary>
    string Folder { get; }

    /// <summary>Finds or starts it, unless that was done since the boot. It is not running afterwards.</summary>
    Task PrepareAsync(CancellationToken cancel);

    /// <param name="timeout">Whole seconds.</param>
    void Set(TimeSpan timeout);

    void Stop();
}
