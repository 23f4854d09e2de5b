using System.Globalization;
using Ballast.Client;
using Ballast.Client.Informers;
using Ballast.ControllerManager.Pods;
using Ballast.ControllerManager.ServiceAccounts;
using k8s.Autorest;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.ControllerManager.LegacyTokenCleaning;

/// <summary>
/// Cleans up long-unused tokens that older Kubernetes versions generated for every ServiceAccount: they are invalidated first and deleted
/// later. Manually created tokens are kept.
/// </summary>
public sealed class LegacyTokenCleaner : IController
{
    private const string LastUsed = "kubernetes.io/legacy-token-last-used";
    private const string InvalidSince = "kubernetes.io/legacy-token-invalid-since";
    private const string Tracking = "kube-apiserver-legacy-service-account-token-tracking";
    private const string DateFormat = "yyyy-MM-dd";
    private static readonly TimeSpan Every = TimeSpan.FromDays(1);

    private readonly ControllerContext _context;
    private readonly ResourceClient<V1Secret> _secretClient;
    private readonly ResourceClient<V1ConfigMap> _mapClient;
    private readonly Store<V1Secret> _secrets;
    private readonly Store<V1ServiceAccount> _accounts;
    private readonly Store<V1Pod> _pods;
    private readonly ILogger _logger;

    public LegacyTokenCleaner(ControllerContext context)
    {
        _context = context;
        _logger = context.Logs.CreateLogger<LegacyTokenCleaner>();
        _secretClient = context.Client.Resources<V1Secret>();
        _mapClient = context.Client.Resources<V1ConfigMap>();
        _secrets = context.Informers.For<V1Secret>(TokenSecrets.Scope).Store;
        _accounts = context.Informers.For<V1ServiceAccount>().Store;
        _pods = context.Informers.For<V1Pod>().Store;
    }

    /// <inheritdoc/>
    public async Task RunAsync(CancellationToken cancel)
    {
        try
        {
            using var timer = new PeriodicTimer(Every, _context.Time);
            do await CleanAsync(cancel);
            while (await timer.WaitForNextTickAsync(cancel));
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            // The leadership term has ended.
        }
    }

    private async Task CleanAsync(CancellationToken cancel)
    {
        try
        {
            var limit = _context.Now - _context.Options.Tokens.CleanUpPeriod;
            if (await TrackedSinceAsync(cancel) is not { } tracked || limit < tracked)
                return; // earlier use was not tracked
            foreach (var secret in _secrets.List().Where(s => s.Metadata.CreationTimestamp < limit && IsLeftOver(s, DateOf(limit))))
                await CleanAsync(secret, DateOf(limit), cancel);
        }
        catch (Exception failed) when (failed.IsApiFailure)
        {
            _logger.LogWarning("Failed to clean up unused service account tokens, retrying in a day: {Message}", failed.ApiMessage);
        }
    }

    /// <summary>From when on API servers have noted every use of a token; null while they do not.</summary>
    private async Task<DateTime?> TrackedSinceAsync(CancellationToken cancel)
    {
        var map = await _mapClient.FindAsync("kube-system", Tracking, cancel);
        // On the first day they may have begun at any hour.
        return map?.Data?.TryGetValue("since", out var since) == true && ParseDate(since) is { } day ? day.AddDays(1) : null;
    }

    /// <param name="secret">Older than the limit.</param>
    /// <param name="limit">A token used on or after this day is still in use.</param>
    private bool IsLeftOver(V1Secret secret, string limit)
    {
        var lastUsed = Label(secret, LastUsed);
        return secret.Metadata.DeletionTimestamp is null
            && (lastUsed is null || (ParseDate(lastUsed) is not null && string.CompareOrdinal(lastUsed, limit) < 0))
            && _accounts.Get(secret.Metadata.NamespaceProperty, secret.Account) is { } account
            && secret.IsOf(account)
            && account.Secrets?.Any(s => s.Name == secret.Metadata.Name) == true // auto-generated: only Kubernetes lists them there
            && !_pods.InNamespace(secret.Metadata.NamespaceProperty).Any(p => p.SecretNames.Contains(secret.Metadata.Name));
    }

    private async Task CleanAsync(V1Secret secret, string limit, CancellationToken cancel)
    {
        var metadata = secret.Metadata;
        var invalidSince = Label(secret, InvalidSince);
        try
        {
            if (invalidSince is null || ParseDate(invalidSince) is null)
            {
                var labels = new Dictionary<string, string> { [InvalidSince] = DateOf(_context.Now) };
                _logger.LogInformation("The token in Secret {Secret} has long been unused and is now invalidated", ObjectKey.Of(secret));
                await _secretClient.MergePatchAsync(
                    metadata.NamespaceProperty,
                    metadata.Name,
                    new V1Secret
                    {
                        Metadata = new() { Uid = metadata.Uid, Labels = labels },
                    },
                    cancel
                );
            }
            else if (string.CompareOrdinal(invalidSince, limit) < 0)
            {
                _logger.LogInformation("Deleting Secret {Secret}: its token has long been unused", ObjectKey.Of(secret));
                // A concurrently recorded use changes the version and prevents the deletion.
                var preconditions = new V1Preconditions { Uid = metadata.Uid, ResourceVersion = metadata.ResourceVersion };
                await _secretClient.DeleteAsync(metadata.NamespaceProperty, metadata.Name, new() { Preconditions = preconditions }, cancel);
            }
        }
        catch (HttpOperationException e) when (e.IsNotFound || e.IsConflict)
        {
            // It is gone, or in use.
        }
    }

    private static string? Label(V1Secret secret, string name) =>
        secret.Metadata.Labels?.TryGetValue(name, out var value) == true ? value : null;

    private static string DateOf(DateTime time) => time.ToString(DateFormat, CultureInfo.InvariantCulture);

    private static DateTime? ParseDate(string text) =>
        DateTime.TryParseExact(
            text,
            DateFormat,
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal,
            out var date
        )
            ? date
            : null;
}
