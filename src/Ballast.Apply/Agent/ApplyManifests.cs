using Ballast.Admin.ApplySets;

namespace Ballast.Apply.Agent;

/// <summary>Applies the file's manifests, and prunes what has left them. The answer is what has changed, or would.</summary>
/// <param name="Files">The text of each, by its path on the operator's machine.</param>
internal sealed record ApplyManifests(IReadOnlyList<KeyValuePair<string, string>> Files, bool DryRun) : Request<IReadOnlyList<string>>
{
    protected override async Task<IReadOnlyList<string>> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        using var api = agent.Api();
        var changes = await new ManifestSet(api, ManifestFiles.Parse(Files), agent.Steps, agent.Time).RunAsync(DryRun, cancel);
        return [.. changes.Where(change => change.Action != ManifestAction.Unchanged).Select(change => change.ToString())];
    }
}
