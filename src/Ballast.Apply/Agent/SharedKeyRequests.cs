using Ballast.Admin.Hosts;
using Ballast.Admin.Rotations;
using Ballast.Admin.Status;

namespace Ballast.Apply.Agent;

internal sealed record ReadSharedKeys : Request<Dictionary<string, string>>
{
    protected override Task<Dictionary<string, string>> RunAsync(HostAgent agent, CancellationToken cancel) =>
        Task.FromResult(KeyCatchUp.FilesOn(agent.Paths));
}

/// <param name="Files">Another control plane's answer to <see cref="ReadSharedKeys"/>.</param>
internal sealed record TakeSharedKeys(Dictionary<string, string> Files) : Request<bool>
{
    protected override async Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        await new KeyCatchUp(HostIdentity.Read(agent.Paths), agent.Steps, agent.Time).RunAsync(Files, cancel);
        return true;
    }
}

/// <summary>
/// Needs no API, which a control plane with old CAs does not reach. <c>-f</c> sends it to the installed program: keep its name.
/// </summary>
internal sealed record DescribeKeys : Request<SharedKeys[]>
{
    internal override bool WaitsForOthers => false;

    protected override Task<SharedKeys[]> RunAsync(HostAgent agent, CancellationToken cancel) =>
        Task.FromResult<SharedKeys[]>(SharedKeys.Of(HostIdentity.Read(agent.Paths).Name, agent.Paths) is { } keys ? [keys] : []);
}
