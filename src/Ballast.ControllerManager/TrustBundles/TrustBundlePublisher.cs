using System.Security.Cryptography;
using System.Text;
using Ballast.Client;
using Ballast.Client.Controllers;
using Ballast.Client.Informers;
using Ballast.ControllerManager.RootCertificates;
using k8s.Models;

namespace Ballast.ControllerManager.TrustBundles;

/// <summary>Publishes the CA of the API servers as the only ClusterTrustBundle of its signer (KEP-3257).</summary>
public sealed class TrustBundlePublisher : IController
{
    private const string Signer = "kubernetes.io/kube-apiserver-serving";

    private readonly V1ClusterTrustBundleSpec _wanted;
    private readonly ResourceClient<V1ClusterTrustBundle> _client;
    private readonly Informer<V1ClusterTrustBundle> _bundles;
    private readonly ControllerLoop<string> _loop;

    /// <param name="certificates">The CA bundle, PEM.</param>
    public TrustBundlePublisher(ControllerContext context, string certificates)
    {
        var name = $"{Signer.Replace('/', ':')}:{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(certificates)))[..24]}";
        _wanted = new() { SignerName = Signer, TrustBundle = certificates };
        _client = context.Client.Resources<V1ClusterTrustBundle>(context.Informers.Version);
        _bundles = context.Informers.ForOptional<V1ClusterTrustBundle>(new(FieldSelector: $"spec.signerName={Signer}"));
        _loop = context.Loop(
            "ca_cert_publisher_cluster_trust_bundles",
            PublisherMetrics.Around(SyncAsync, "clustertrustbundle_publisher", context)
        );
        _bundles.AddHandler(_ => _loop.Queue.Add(name));
        _bundles.Listed += () => _loop.Queue.Add(name);
    }

    /// <inheritdoc/>
    public Task RunAsync(CancellationToken cancel) => _loop.RunAsync(workers: 1, cancel);

    /// <summary>The new bundle comes before the old ones go, so that pods are never without one.</summary>
    private async Task SyncAsync(string name, CancellationToken cancel)
    {
        if (_bundles.Store.Get("", name) is not { } current)
            await _client.CreateAsync(
                new()
                {
                    Metadata = new() { Name = name },
                    Spec = _wanted,
                },
                cancel
            );
        else if (current.Spec.TrustBundle != _wanted.TrustBundle)
            await _client.UpdateAsync(current with { Spec = _wanted }, cancel);
        foreach (var old in _bundles.Store.List().Where(b => b.Metadata.Name != name))
            await _client.TryDeleteAsync(null, old.Metadata.Name, old.Metadata.Uid, cancel);
    }
}
