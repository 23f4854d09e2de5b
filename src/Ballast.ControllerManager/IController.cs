namespace Ballast.ControllerManager;

/// <summary>
/// One controller. It is created before the shared informers start (its constructor adds the handlers it needs) and runs after they have
/// synced, on the leader only.
/// </summary>
public interface IController
{
    /// <summary>Runs until cancelled. Nothing is still running when it returns.</summary>
    Task RunAsync(CancellationToken cancel);
}
