using System.Text;
using System.Text.Json.Nodes;
using Ballast.Admin.ApplySets;
using Ballast.Apply.AddOns;
using k8s.Models;

namespace Ballast.Apply.Charts;

/// <summary>An install takes its application for new, and sets it up. This finds the data that it meets from an earlier owner.</summary>
internal sealed class Takeover(SurveyedRelease release, Ownership owners, ChartCluster cluster)
{
    /// <summary>A claim that the hooks would mount or recreate, or a Secret that they would draw anew; null if there is none.</summary>
    public async Task<ClusterObject?> EndangeredAsync(List<ClusterObject> hooks, CancellationToken cancel)
    {
        var mounted = hooks.SelectMany(hook => hook.MountedClaims).ToHashSet();
        var claims = owners
            .Releases.SelectMany(other => other.Now.Objects)
            .Concat(release.Afterwards.Objects)
            .Where(item => mounted.Contains(owners.IdOf(item)));
        foreach (var item in hooks.Where(hook => hook.Kind is "Secret" or ReleaseLosses.Claim).Concat(claims))
        {
            if (await IsInheritedAsync(item, cancel))
                return item;
        }
        return null;
    }

    /// <summary>Secrets that get other values, beside claims that may have been set up with the present ones.</summary>
    /// <param name="hooks">Those that will run. An install that has only timed out has run them before.</param>
    public async Task<List<Loss>> RedrawnSecretsAsync(List<ClusterObject> hooks, CancellationToken cancel)
    {
        List<Loss> losses = [];
        var hasData = release.Afterwards.Objects.Any(item => item.HasClaims || item.Kind == ReleaseLosses.Claim);
        foreach (var secret in release.Afterwards.Objects.Concat(hooks).Where(item => hasData && item.Kind == "Secret"))
        {
            if (
                (hooks.Contains(secret) || await IsInheritedAsync(secret, cancel))
                && await cluster.Api.Resources<V1Secret>().FindAsync(secret.Namespace, secret.Name, cancel) is { Data: { } present }
                && present.Any(value => Differs(secret.Document, value.Key, value.Value))
            )
                losses.Add(new($"the present values of {secret}"));
        }
        return losses;
    }

    /// <summary>Whether it exists, and not from a failed install of this release.</summary>
    public async Task<bool> IsInheritedAsync(ClusterObject item, CancellationToken cancel) =>
        release.Chart!.Settings.TakeOwnership
        && await cluster.FindAsync(item, cancel) is var (_, _, live)
        && (
            !release.History.Exists
            || live.GetLabel(ManifestSet.MemberLabel) is not null
            || owners.OwnersNow(owners.IdOf(item)).Any(owner => owner != $"{release.Name}")
        );

    private static bool Differs(JsonObject secret, string key, byte[] present) =>
        (secret["stringData"] as JsonObject)?[key] is { } text
            ? $"{text}" != Encoding.UTF8.GetString(present)
            : $"{(secret["data"] as JsonObject)?[key]}".ReplaceLineEndings("") != Convert.ToBase64String(present);
}
