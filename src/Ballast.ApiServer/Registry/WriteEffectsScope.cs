using Ballast.ApiMachinery.Objects;
using Ballast.ComponentBase.Waiting;

namespace Ballast.ApiServer.Registry;

/// <summary>
/// Lets a write and its <see cref="IWriteEffects"/> outlast their request. Otherwise a client that hangs up between the two leaks an
/// allocation, and its next try finds its own address taken.
/// </summary>
internal sealed class WriteEffectsScope : IDisposable
{
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(30);

    private readonly LateCancellation _late;
    private readonly IDisposable _ambient;

    /// <param name="cancel">The request's token. It is replaced, and so is that of the <see cref="CancellationScope"/>.</param>
    public WriteEffectsScope(TimeProvider time, ref CancellationToken cancel)
    {
        _late = new(Grace, time, cancel);
        cancel = _late.Token;
        _ambient = CancellationScope.Begin(cancel);
    }

    public void Dispose()
    {
        _ambient.Dispose();
        _late.Dispose();
    }
}
