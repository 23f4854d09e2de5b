using System.Net;
using Ballast.Admin.Moves;

namespace Ballast.Apply.Agent;

/// <summary>One or both halves of a <see cref="HostMove"/>.</summary>
internal sealed record MoveHost(string Name, string Address, NewAddresses Addresses, bool Prepares, bool Finishes) : Request<bool>
{
    protected override async Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        var move = new HostMove(new(Name, IPAddress.Parse(Address), agent.Paths), agent.Steps, agent.Time);
        if (Prepares)
            await move.PrepareAsync(Addresses, cancel);
        if (Finishes)
            await move.FinishAsync(Addresses, cancel);
        return true;
    }
}
