using Ballast.Admin.Configuration;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Selectors;
using Ballast.Client;
using Ballast.Client.Discovery;
using Ballast.ComponentBase.Flags;
using k8s.Models;

namespace Ballast.Admin.Rollouts;

/// <summary>Waits until all of the file's <c>healthChecks</c> hold at once.</summary>
internal sealed class HealthGate(ApiClient api, IReadOnlyList<ObjectCheck> checks, TimeProvider time)
{
    private const int MostNames = 3;

    private static readonly TimeSpan PollEvery = TimeSpan.FromSeconds(2);

    private readonly ResourceDiscovery _kinds = new(api, time);

    /// <exception cref="ClusterException">One still fails after its timeout. The message names its objects.</exception>
    public async Task<string> WaitAsync(CancellationToken cancel)
    {
        var waited = new TimeSpan[checks.Count];
        var stableFor = new TimeSpan[checks.Count];
        var last = time.GetTimestamp();
        while (true)
        {
            var failures = await FailuresAsync(cancel);
            var round = time.GetElapsedTime(last);
            last = time.GetTimestamp();
            var isOpen = true;
            foreach (var (i, check) in checks.Index())
            {
                stableFor[i] = failures[i] is null ? stableFor[i] + round : TimeSpan.Zero;
                if (failures[i] is null && stableFor[i] >= check.StableFor)
                    continue;
                // The time that it waits for another check is not its own.
                isOpen = false;
                waited[i] = waited[i] + round;
                if (failures[i] is not { } failure)
                    continue;
                if (waited[i] >= check.Timeout)
                    throw Failed(
                        $"after {GoDuration.Format(check.Timeout)}",
                        failure,
                        "wait until that is healthy, or change healthChecks in the cluster's file"
                    );
                // The wait would keep the locks that its repair needs.
                if (await FindDeadNodeAsync(cancel) is { } dead)
                    throw Failed($"while {dead} is down", failure, $"repair or remove {dead}; to wait without it: kubectl cordon {dead}");
            }
            if (isOpen)
                return "";
            await Task.Delay(PollEvery, time, cancel);
        }
    }

    /// <summary>One look at each check, in their order: why it fails, or null.</summary>
    public Task<string?[]> FailuresAsync(CancellationToken cancel) => Task.WhenAll(checks.Select(check => FailureAsync(check, cancel)));

    private static ClusterException Failed(string when, string failure, string hint) =>
        new($"a health check still fails {when}, so no further host is changed: {failure}") { Hint = hint };

    /// <summary>One that is cordoned is away on purpose.</summary>
    private async Task<string?> FindDeadNodeAsync(CancellationToken cancel)
    {
        try
        {
            var nodes = await api.Resources<V1Node>().ListAsync(ListScope.All, cancel);
            return nodes
                .Items.FirstOrDefault(node =>
                    node.Spec?.Unschedulable != true && node.Status?.Conditions?.Any(c => c is { Type: "Ready", Status: "Unknown" }) == true
                )
                ?.Name();
        }
        catch (Exception unavailable) when (unavailable.IsApiFailureOrDeadline(cancel))
        {
            return null; // The next round asks again.
        }
    }

    /// <summary>No object is a failure too: a misspelled check must not pass.</summary>
    private async Task<string?> FailureAsync(ObjectCheck check, CancellationToken cancel)
    {
        try
        {
            if (await _kinds.FindAsync(GroupVersion.Parse(check.ApiVersion).WithKind(check.Kind), cancel) is not { } served)
                return $"the cluster has no kind {check.Kind} in {check.ApiVersion}";
            if (!served.IsNamespaced && check.Namespace is not null)
                return $"a {check.Kind} has no namespace";
            var selector = LabelSelector.Parse(check.Selector);
            var objects = (await served.Client.ListDocumentsAsync(check.Namespace, cancel))
                .Where(item => selector.Matches(item.Labels))
                .ToList();
            var failing = check.Failures(objects).ToList();
            var more = failing.Count > MostNames ? $" and {failing.Count - MostNames} more" : "";
            return objects is [] ? $"it matches no {check.Kind}"
                : failing is [] ? null
                : $"\"{check.Condition.Trim()}\" does not hold for {check.Kind} {string.Join(", ", failing.Take(MostNames))}{more}";
        }
        catch (Exception unavailable) when (unavailable.IsApiFailureOrDeadline(cancel))
        {
            return $"{check.Kind} cannot be listed: {unavailable.ApiMessage}";
        }
    }
}
