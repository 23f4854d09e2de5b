using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.Status;
using Ballast.Client;
using Ballast.Etcd;
using k8s.Models;

namespace Ballast.Admin.Rotations.Keys;

/// <summary>What a restore reopens: credentials that were deleted since, and Secrets from before they were encrypted.</summary>
public sealed class RestoredSecrets(HostPaths host, ISteps steps, TimeProvider time)
{
    /// <summary>A webhook for Secrets may not be back yet, and the operator is waiting.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    /// <summary>Only warns of a failure. The data is restored, and a second restore would lose what was written since.</summary>
    /// <param name="kubeconfig">An administrator's.</param>
    public async Task MendAsync(string kubeconfig, CancellationToken cancel)
    {
        if (!HostIdentity.IsControlPlane(host))
            return;
        using var api = ClientFactory.Create(kubeconfig, "ballast", retryFor: TimeSpan.FromSeconds(30));
        await TryAsync(token => EncryptAsync(api, token), "Secrets may be in plain text until you run ballast keys rotate secrets", cancel);
        await TryAsync(token => CredentialsAsync(api, token), "deleted tokens may work again, and cannot be listed", cancel);
    }

    /// <summary>Join tokens, and the tokens of service accounts that are kept in Secrets.</summary>
    public static async Task<List<PartialObjectMetadata>> TokensAsync(ApiClient api, CancellationToken cancel)
    {
        List<PartialObjectMetadata> tokens = [];
        foreach (var type in (string[])["bootstrap.kubernetes.io/token", "kubernetes.io/service-account-token"])
            tokens.AddRange(await api.MetadataOf(new("", "v1", "secrets")).ListCachedAsync(new(FieldSelector: $"type={type}"), cancel));
        return tokens;
    }

    private static async Task<string?> CredentialsAsync(ApiClient api, CancellationToken cancel) =>
        "any ServiceAccounts and role bindings that you had deleted since are back"
        + (
            await TokensAsync(api, cancel) is [_, ..] tokens
                ? $". So may be these tokens; delete those that must not work: {string.Join(", ", tokens.Select(t => $"secret/{t.Name()} -n {t.Namespace()}"))}"
                : ""
        );

    private async Task<string?> EncryptAsync(ApiClient api, CancellationToken cancel)
    {
        if (EncryptionKeyStatus.Of("", host) is not { Writes.Count: > 0 })
            return null;
        using var etcd = await new MachineEtcd(HostIdentity.Read(host), time).ConnectAsync(cancel);
        return await new SecretRewrite(api, etcd.KeyValues, ClusterEtcd.PrefixOf(host)).RunAsync(keyName: null, cancel) is > 0 and var count
            ? $"the data had Secrets in plain text ({count}), which are encrypted again. To erase them from etcd's files too: ballast keys rotate secrets"
            : null;
    }

    private async Task TryAsync(Func<CancellationToken, Task<string?>> work, string otherwise, CancellationToken cancel)
    {
        using var limited = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limited.CancelAfter(Timeout);
        try
        {
            if (await ApiFailures.TranslateAsync(() => work(limited.Token)) is { } warning)
                steps.Warn(warning);
        }
        catch (Exception failed)
            when (failed is ClusterException or EtcdException or OperationCanceledException && !cancel.IsCancellationRequested)
        {
            steps.Warn($"{otherwise}: {(limited.IsCancellationRequested ? "it took too long" : failed.Message)}");
        }
    }
}
