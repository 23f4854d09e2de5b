using System.Text;
using Ballast.Client;
using Ballast.Client.Controllers;
using Ballast.Client.Informers;
using Ballast.ComponentBase.Supervision;
using Ballast.ControllerManager.ServiceAccounts;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.ControllerManager.ServiceAccountTokens;

/// <summary>
/// Puts a token into every Secret that asks for one (type <c>kubernetes.io/service-account-token</c>), and deletes such Secrets with
/// their ServiceAccount.
/// </summary>
public sealed class ServiceAccountTokenController : IController
{
    private const string Token = "token";
    private const string Namespace = "namespace";
    private const string RootCertificates = "ca.crt";

    private readonly TokenSigner _signer;
    private readonly byte[]? _rootCertificates;
    private readonly int _workers;
    private readonly ResourceClient<V1Secret> _secretClient;
    private readonly ResourceClient<V1ServiceAccount> _accountClient;
    private readonly Store<V1Secret> _secrets;
    private readonly Store<V1ServiceAccount> _accounts;
    private readonly ControllerLoop<ObjectKey> _tokens;
    private readonly ControllerLoop<Reference> _references;

    public ServiceAccountTokenController(ControllerContext context, TokenSigner signer)
    {
        _signer = signer;
        _rootCertificates = context.Options.RootCertificates is { } pem ? Encoding.UTF8.GetBytes(pem) : null;
        _workers = context.Options.Tokens.ConcurrentSyncs;
        _secretClient = context.Client.Resources<V1Secret>();
        _accountClient = context.Client.Resources<V1ServiceAccount>();
        var secrets = context.Informers.For<V1Secret>(TokenSecrets.Scope);
        var accounts = context.Informers.For<V1ServiceAccount>();
        _secrets = secrets.Store;
        _accounts = accounts.Store;
        var byAccount = _secrets.AddIndex("account", s => [$"{s.Metadata.NamespaceProperty}/{s.Account}"]);
        _tokens = context.Loop<ObjectKey>("serviceaccount_tokens_secret", SyncAsync);
        _references = context.Loop<Reference>("serviceaccount_tokens_service", RemoveReferenceAsync);
        secrets.AddHandler(
            s => _tokens.Queue.Add(ObjectKey.Of(s)),
            (_, s) => _tokens.Queue.Add(ObjectKey.Of(s)),
            s => _references.Queue.Add(new(new(s.Metadata.NamespaceProperty, s.Account), s.Metadata.Name))
        );
        accounts.AddHandler(deleted: a =>
        {
            foreach (var secret in byAccount[ObjectKey.Of(a).ToString()])
                _tokens.Queue.Add(ObjectKey.Of(secret));
        });
    }

    /// <inheritdoc/>
    public Task RunAsync(CancellationToken cancel) =>
        Supervisor.RunAsync([stop => _tokens.RunAsync(_workers, stop), stop => _references.RunAsync(_workers, stop)], cancel);

    private async Task SyncAsync(ObjectKey key, CancellationToken cancel)
    {
        if (_secrets.Get(key) is not { Metadata.DeletionTimestamp: null } secret || secret.Account.Length == 0)
            return;
        var account = _accounts.Get(key.Namespace, secret.Account);
        if (account is null || !secret.IsOf(account)) // the cache may be behind
            account = await _accountClient.FindAsync(key.Namespace, secret.Account, cancel);
        if (account is null || !secret.IsOf(account))
            await _secretClient.TryDeleteAsync(key.Namespace, key.Name, secret.Metadata.Uid, cancel);
        else
            await FillAsync(secret, account, cancel);
    }

    private async Task FillAsync(V1Secret secret, V1ServiceAccount account, CancellationToken cancel)
    {
        var data = new Dictionary<string, byte[]>(secret.Data ?? new Dictionary<string, byte[]>());
        if (Has(Token) && secret.Immutable != true && _signer.Replaces(Encoding.ASCII.GetString(data[Token])))
            data.Remove(Token);
        var isComplete = Has(Token) && Has(Namespace) && (_rootCertificates is null || IsCurrent(data.GetValueOrDefault(RootCertificates)));
        if (isComplete)
            return;
        if (!Has(Token))
            data[Token] = Encoding.ASCII.GetBytes(_signer.Sign(account, secret));
        if (!Has(Namespace))
            data[Namespace] = Encoding.UTF8.GetBytes(secret.Metadata.NamespaceProperty);
        if (_rootCertificates is not null)
            data[RootCertificates] = _rootCertificates;
        var annotations = new Dictionary<string, string>(secret.Metadata.Annotations)
        {
            [TokenSecrets.AccountName] = account.Metadata.Name,
            [TokenSecrets.AccountUid] = account.Metadata.Uid,
        };
        try
        {
            await _secretClient.UpdateAsync(
                secret with
                {
                    Metadata = secret.Metadata with { Annotations = annotations },
                    Data = data,
                },
                cancel
            );
        }
        catch (HttpOperationException e) when (e.IsNotFound || e.IsConflict)
        {
            // The informer will show what it is now.
        }

        bool Has(string name) => data.GetValueOrDefault(name)?.Length > 0;
        bool IsCurrent(byte[]? found) => found is not null && found.AsSpan().SequenceEqual(_rootCertificates);
    }

    /// <summary>The Secret is gone: its account must not name it any longer.</summary>
    private async Task RemoveReferenceAsync(Reference reference, CancellationToken cancel)
    {
        if (_accounts.Get(reference.Account)?.Secrets?.Any(s => s.Name == reference.Secret) != true)
            return;
        var account = await _accountClient.FindAsync(reference.Account.Namespace, reference.Account.Name, cancel);
        var name = reference.Secret;
        if (
            account?.Secrets?.Any(s => s.Name == name) == true
            && await _secretClient.FindAsync(reference.Account.Namespace, name, cancel) is null // else it was made again
        )
            await _accountClient.UpdateAsync(account with { Secrets = [.. account.Secrets.Where(s => s.Name != name)] }, cancel);
    }

    private readonly record struct Reference(ObjectKey Account, string Secret);
}
