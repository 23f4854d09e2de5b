using Ballast.Admin.Setup;
using Ballast.Admin.Tokens;
using Ballast.Client;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Admin.Certificates.Rotation;

/// <summary>
/// The state of a rotation. For the CAs, the ConfigMap <c>kube-system/ballast-ca-rotation</c> has the new CAs and is never
/// changed; each host's node says, in an annotation, what the host has done. A node can write only its own annotation and not the
/// ConfigMap: only an administrator decides what all hosts trust.
/// </summary>
internal sealed class RotationRecord(ApiClient api, RotationKind kind)
{
    private const string Namespace = "kube-system";
    private const string RoleName = "ballast:ca-rotation";
    private const string Id = "id";
    private const string ServiceAccountKey = "sa.pub";

    private readonly ResourceClient<V1ConfigMap> _maps = api.Resources<V1ConfigMap>();
    private readonly ResourceClient<V1Node> _nodes = api.Resources<V1Node>();

    public RotationRecord(ApiClient api)
        : this(api, RotationKind.Authorities) { }

    private string Name => kind.RecordName;

    private string DoneAnnotation => kind.DoneAnnotation;

    /// <summary>What names the rotation in progress; null if there is none. For a key, that is its hash.</summary>
    public async Task<string?> FindIdAsync(CancellationToken cancel) =>
        await _maps.FindAsync(Namespace, Name, cancel) is not { } map ? null
        : map.Data?.TryGetValue(Id, out var id) == true ? id
        : throw new ClusterException($"the ConfigMap {Namespace}/{Name} is damaged: it should have {Id}");

    /// <summary>Null if no rotation of the CAs is in progress.</summary>
    /// <exception cref="ClusterException">It is damaged.</exception>
    public async Task<NewAuthorities?> FindAsync(CancellationToken cancel)
    {
        try
        {
            return await _maps.FindAsync(Namespace, Name, cancel) is { } map ? Read(map.Data ?? new Dictionary<string, string>()) : null;
        }
        catch (HttpOperationException forbidden) when (forbidden.IsForbidden)
        {
            // Read access is granted before the record is created and revoked after it is deleted.
            return null;
        }
    }

    /// <summary>Publishes the new CAs.</summary>
    /// <returns>False if another rotation started first.</returns>
    public async Task<bool> BeginAsync(NewAuthorities next, CancellationToken cancel)
    {
        await JoinAccess.EnsureReadAsync(api, RoleName, Name, cancel);
        await JoinAccess.EnsureNodesAsync(api, RoleName, cancel);
        return await CreateAsync(Written(next), cancel);
    }

    /// <summary>Publishes the hash of a new key.</summary>
    /// <returns>False if another rotation started first.</returns>
    public async Task<bool> BeginAsync(string id, CancellationToken cancel) =>
        await CreateAsync(new() { [Id] = id }, cancel) || await FindIdAsync(cancel) == id;

    /// <exception cref="ClusterException">It is in progress.</exception>
    public async Task RefuseUnfinishedAsync(string flags, CancellationToken cancel)
    {
        if (await FindIdAsync(cancel) is not null)
            throw new ClusterException($"a rotation of {kind.Subject} is not finished") { Hint = $"first: ballast {kind.Command}{flags}" };
    }

    private async Task<bool> CreateAsync(Dictionary<string, string> data, CancellationToken cancel)
    {
        try
        {
            await _maps.CreateAsync(
                new()
                {
                    Metadata = new() { Name = Name, NamespaceProperty = Namespace },
                    Immutable = true,
                    Data = data,
                },
                cancel
            );
            return true;
        }
        catch (HttpOperationException there) when (there.IsAlreadyExists)
        {
            return false;
        }
    }

    public async Task<RotationProgress> ProgressAsync(string id, CancellationToken cancel) =>
        new([
            .. (await _nodes.ListAsync(ListScope.All, cancel))
                .Items.Where(n => n.IsControlPlane || !kind.IsOfKey)
                .Select(n => RotationHost.Of(n, id, kind)),
            .. (await WitnessesAsync(cancel)).Select(w => RotationHost.Of(w.Name, hasKeys: true, w.Annotations, id)),
            .. await EtcdHostsAsync(cancel),
        ]);

    /// <summary>A host of an external etcd has no object of its own, so its progress is an annotation of the record.</summary>
    public Task RecordEtcdHostAsync(string host, RotationStage done, CancellationToken cancel) =>
        Retry.IdempotentAsync(
            () =>
                _maps.MergePatchAsync(
                    Namespace,
                    Name,
                    $$$"""{"metadata":{"annotations":{"{{{AnnotationOf(host)}}}":"{{{done.Name}}}"} } }""",
                    cancel
                ),
            cancel
        );

    private string AnnotationOf(string etcdHost) => $"{DoneAnnotation}-{etcdHost.Replace(':', '-')}-etcd";

    /// <summary>They go by their addresses, and take part only if etcd's CA is among the new ones.</summary>
    private async Task<IEnumerable<RotationHost>> EtcdHostsAsync(CancellationToken cancel) =>
        await _maps.FindAsync(Namespace, Name, cancel) is { Data: { } data } record
        && data.ContainsKey(KeyOf("etcd/ca"))
        && await _maps.FindAsync(Namespace, ClusterObjects.ConfigurationName, cancel) is { } stored
            ? from endpoint in ClusterObjects.ConfigurationIn(stored).ExternalEtcd?.Endpoints ?? []
            let host = new Uri(endpoint).DnsSafeHost
            select new RotationHost(host, IsControlPlane: true, RotationStages.Find(record.GetAnnotation(AnnotationOf(host)) ?? ""))
            : [];

    /// <summary>Records a host's progress on its node, or on the ConfigMap of a witness.</summary>
    public Task RecordAsync(string id, string node, RotationStage done, CancellationToken cancel) =>
        AnnotateAsync(node, $"\"{RotationHost.Said(id, done)}\"", cancel);

    /// <summary>
    /// Removes the rotation's leftovers and any join material that contains the old CAs. A crash partway does not affect the next rotation.
    /// </summary>
    public async Task EndAsync(CancellationToken cancel)
    {
        foreach (var secret in new[] { UploadedCertificates.NewAuthorities.Name, UploadedCertificates.Certificates.Name })
            await api.Resources<V1Secret>().DeleteIfExistsAsync(Namespace, secret, cancel);
        await api.Resources<V1ConfigMap>().DeleteIfExistsAsync(Namespace, Name, cancel);
        await api.Resources<V1RoleBinding>().DeleteIfExistsAsync(Namespace, RoleName, cancel);
        await api.Resources<V1Role>().DeleteIfExistsAsync(Namespace, RoleName, cancel);
        await api.Resources<V1ClusterRoleBinding>().DeleteIfExistsAsync(null, RoleName, cancel);
        await api.Resources<V1ClusterRole>().DeleteIfExistsAsync(null, RoleName, cancel);
        await ForgetProgressAsync(cancel);
    }

    /// <summary>Ends the rotation of a key, or gives it up.</summary>
    public async Task DeleteAsync(CancellationToken cancel)
    {
        await _maps.DeleteIfExistsAsync(Namespace, Name, cancel);
        await ForgetProgressAsync(cancel);
    }

    private async Task ForgetProgressAsync(CancellationToken cancel)
    {
        foreach (
            var node in (await _nodes.ListAsync(ListScope.All, cancel)).Items.Where(n =>
                n.Metadata.Annotations?.ContainsKey(DoneAnnotation) == true
            )
        )
            await AnnotateAsync(node.Metadata.Name, "null", cancel);
    }

    private async Task AnnotateAsync(string host, string json, CancellationToken cancel)
    {
        var patch = $$$"""{"metadata":{"annotations":{"{{{DoneAnnotation}}}":{{{json}}} } } }""";
        var isWitness = (await WitnessesAsync(cancel)).Any(witness => witness.Name == host);
        await (
            isWitness
                ? Witnesses.PatchAsync(api, host, patch, cancel)
                : Retry.IdempotentAsync(() => _nodes.MergePatchAsync(null, host, patch, cancel), cancel)
        );
    }

    private async Task<IReadOnlyList<Witness>> WitnessesAsync(CancellationToken cancel)
    {
        try
        {
            return kind.IsOfKey ? [] : await Witnesses.ListAsync(api, cancel);
        }
        catch (HttpOperationException forbidden) when (forbidden.IsForbidden)
        {
            return []; // A worker may not see them. It never talks to one, so it need not wait for one.
        }
    }

    private static Dictionary<string, string> Written(NewAuthorities next) =>
        new(next.Certificates.Select(c => KeyValuePair.Create(KeyOf(c.Key), c.Value)))
        {
            [Id] = next.Id,
            [ServiceAccountKey] = next.ServiceAccountKey,
        };

    private NewAuthorities Read(IDictionary<string, string> data)
    {
        var certificates = HostCertificate.Authorities.Where(a => data.ContainsKey(KeyOf(a))).ToDictionary(a => a, a => data[KeyOf(a)]);
        return data.TryGetValue(Id, out var id) && data.TryGetValue(ServiceAccountKey, out var key) && certificates.ContainsKey("ca")
            ? new(id, certificates, key)
            : throw new ClusterException(
                $"the ConfigMap {Namespace}/{Name} is damaged: it should have {Id}, ca.crt and {ServiceAccountKey}"
            );
    }

    private static string KeyOf(string authority) => HostCertificate.AuthorityName(authority) + ".crt";
}
