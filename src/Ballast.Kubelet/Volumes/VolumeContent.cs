using System.Globalization;
using System.Text;
using Ballast.ComponentBase.ServiceAccounts;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Volumes.PodCertificates;
using k8s.Models;

namespace Ballast.Kubelet.Volumes;

/// <summary>
/// Reads the files of volumes that show the API's objects: <c>configMap</c>, <c>secret</c>, <c>downwardAPI</c>, <c>projected</c>.
/// </summary>
internal sealed class VolumeContent(IClusterObjects objects, TimeProvider time, IDictionary<string, ResourceQuantity>? allocatable = null)
{
    private const int DefaultMode = 0b110_100_100;
    private const int PrivateMode = 0b110_000_000;

    // Tokens are renewed when a fifth of their time is left, and at least daily.
    private const double Renewed = 0.8;

    // A pod can name one key under any number of paths. Most files are in memory, and count against the kubelet, not the pod.
    private const int MostBytesOfPod = 128 << 20;
    private const int BytesPerName = 4096;

    private static readonly Dictionary<string, byte[]> NoKeys = [];

    private readonly Dictionary<string, (long Held, long Read)> _sizes = []; // By volume.
    private readonly Dictionary<string, Dictionary<string, byte[]>?> _maps = [];
    private readonly Dictionary<string, V1Secret?> _secrets = [];
    private readonly Dictionary<string, (string Token, DateTimeOffset IssuedAt, DateTimeOffset RenewAt, string Epoch)> _tokens = [];
    private readonly Dictionary<(string Volume, int Source), PodCertificate> _certificates = [];

    /// <summary>Null if the pod can have no certificates.</summary>
    public Func<PodCertificate>? NewCertificate { get; init; }

    /// <summary>Set for a regular refresh: reads that other pods have begun after that timestamp will do. Null to read anew.</summary>
    public (SharedReads Reads, long After)? Sharing { get; set; }

    /// <exception cref="RuntimeException">An object or a key that is not optional does not exist, or the files are too large.</exception>
    public async Task<IReadOnlyDictionary<string, VolumeFile>> ReadAsync(V1Pod pod, V1Volume volume, CancellationToken cancel)
    {
        var files = new Dictionary<string, VolumeFile>();
        var size = 0L;
        var room = MostBytesOfPod - _sizes.Where(other => other.Key != volume.Name).Sum(other => other.Value.Held);
        if (volume.ConfigMap is { } map)
            await AddAsync(map.Name, map.Items, map.Optional, map.DefaultMode);
        else if (volume.Secret is { } secret)
            await AddSecretAsync(secret.SecretName, secret.Items, secret.Optional, secret.DefaultMode);
        else if (volume.DownwardAPI is { } downward)
            AddFields(downward.Items, downward.DefaultMode);
        else
        {
            foreach (var (index, source) in (volume.Projected?.Sources ?? []).Index())
                await AddProjectedAsync(source, index, volume.Projected!.DefaultMode);
        }
        _sizes[volume.Name] = (Math.Max(size, _sizes.GetValueOrDefault(volume.Name).Held), size);
        return files;

        async Task AddProjectedAsync(V1VolumeProjection source, int index, int? mode)
        {
            if (source.ConfigMap is { } projected)
                await AddAsync(projected.Name, projected.Items, projected.Optional, mode);
            else if (source.Secret is { } hidden)
                await AddSecretAsync(hidden.Name, hidden.Items, hidden.Optional, mode);
            else if (source.DownwardAPI is { } fields)
                AddFields(fields.Items, mode);
            else if (source.ServiceAccountToken is { } token)
                AddPrivate(token.Path, Encoding.UTF8.GetBytes(await TokenAsync(pod, volume, token, cancel)), mode);
            else if (source.ClusterTrustBundle is { } bundle)
                AddPrivate(bundle.Path, await TrustBundles.ReadAsync(objects, bundle, cancel), mode);
            else if (source.PodCertificate is { } certificate)
                AddCredentials(certificate, await CertificateOf(volume, index).GetAsync(pod, certificate, cancel), mode);
        }

        void AddCredentials(V1PodCertificateProjection paths, PodCredentials issued, int? mode)
        {
            (string? Path, string Text)[] all =
            [
                (paths.CredentialBundlePath, issued.Key + issued.Chain),
                (paths.KeyPath, issued.Key),
                (paths.CertificateChainPath, issued.Chain),
            ];
            foreach (var (path, text) in all.Where(file => !string.IsNullOrEmpty(file.Path)))
                AddPrivate(path!, Encoding.UTF8.GetBytes(text), mode);
        }

        async Task AddAsync(string name, IList<V1KeyToPath>? items, bool? optional, int? mode)
        {
            if (!_maps.TryGetValue(name, out var data))
                _maps[name] = data = await FindAsync(objects.FindConfigMapAsync, pod.Namespace(), name, cancel) is { } found
                    ? (found.Data ?? new Dictionary<string, string>())
                        .Select(d => KeyValuePair.Create(d.Key, Encoding.UTF8.GetBytes(d.Value)))
                        .Concat(found.BinaryData ?? NoKeys)
                        .ToDictionary()
                    : null;
            if (data is null && optional != true)
                throw new RuntimeException($"configmap \"{name}\" not found");
            AddKeys(data ?? NoKeys, items, optional, mode, "configmap references non-existent config key");
        }

        async Task AddSecretAsync(string name, IList<V1KeyToPath>? items, bool? optional, int? mode)
        {
            if (!_secrets.TryGetValue(name, out var found))
                _secrets[name] = found = await FindAsync(objects.FindSecretAsync, pod.Namespace(), name, cancel);
            if (found is null && optional != true)
                throw new RuntimeException($"secret \"{name}\" not found");
            AddKeys(found?.Data ?? NoKeys, items, optional, mode, "references non-existent secret key");
        }

        void AddKeys(IDictionary<string, byte[]> data, IList<V1KeyToPath>? items, bool? optional, int? mode, string missing)
        {
            items = items is { Count: > 0 } ? items : [.. data.Keys.Select(key => new V1KeyToPath { Key = key, Path = key })];
            foreach (var item in items)
            {
                if (data.TryGetValue(item.Key, out var content))
                    Add(item.Path, content, item.Mode ?? mode);
                else if (optional != true)
                    throw new RuntimeException($"{missing}: {item.Key}");
            }
        }

        void AddFields(IList<V1DownwardAPIVolumeFile>? items, int? mode)
        {
            foreach (var item in items ?? [])
            {
                var value = item.FieldRef is { } field
                    ? PodFields.FileOf(pod, field.FieldPath)
                    : PodFields.Resource(pod, item.ResourceFieldRef, allocatable);
                Add(item.Path, Encoding.UTF8.GetBytes(value), item.Mode ?? mode);
            }
        }

        void AddPrivate(string path, byte[] content, int? mode)
        {
            var owner = VolumeOwner.OnlyUserOf(pod);
            Add(path, content, (owner ?? pod.Spec.SecurityContext?.FsGroup) is null ? mode : PrivateMode, owner);
        }

        void Add(string path, byte[] content, int? mode, long? owner = null)
        {
            path = Clean(path);
            if ((size += content.Length + (BytesPerName * (1L + path.Count('/')))) > room)
                throw new RuntimeException(
                    $"the pod's configMap, secret, downwardAPI and projected volumes hold more than {MostBytesOfPod >> 20} MiB together"
                );
            files[path] = new VolumeFile(content, (UnixFileMode)(mode ?? DefaultMode)) { Owner = owner };
        }
    }

    /// <summary>The files that were read last have replaced the volume's old ones, which count until then.</summary>
    public void Written(V1Volume volume) => _sizes[volume.Name] = (_sizes[volume.Name].Read, _sizes[volume.Name].Read);

    /// <summary>Until this is called, each ConfigMap and Secret is read once: a pod can name a large one thousands of times.</summary>
    public void ForgetObjects()
    {
        _maps.Clear();
        _secrets.Clear();
    }

    private Task<T> FindAsync<T>(Func<string, string, CancellationToken, Task<T>> find, string ns, string name, CancellationToken cancel)
    {
        if (Sharing is not var (reads, after))
            return find(ns, name, cancel);
        return reads.ReadAsync($"{ns}/{name}", after, () => find(ns, name, CancellationToken.None), cancel);
    }

    /// <summary><c>./a//b</c> is <c>a/b</c>.</summary>
    private static string Clean(string path)
    {
        string[] parts = [.. path.Split('/').Where(part => part is not ("" or "."))];
        // The API server refuses most such paths, but static pods bypass it.
        return Path.IsPathRooted(path) || parts is [] || parts.Contains("..") || parts[0].StartsWith("..", StringComparison.Ordinal)
            ? throw new RuntimeException($"\"{path}\" is not a valid path in a volume")
            : string.Join('/', parts);
    }

    private PodCertificate CertificateOf(V1Volume volume, int source) =>
        _certificates.GetValueOrDefault((volume.Name, source))
        ?? (
            _certificates[(volume.Name, source)] = NewCertificate?.Invoke()
                ?? throw new RuntimeException("there are no pod certificates here")
        );

    private async Task<string> TokenAsync(V1Pod pod, V1Volume volume, V1ServiceAccountTokenProjection projection, CancellationToken cancel)
    {
        var key = string.Create(CultureInfo.InvariantCulture, $"{volume.Name}/{projection.Path}");
        var epoch = $"{pod.GetAnnotation(TokenKey.PodAnnotation)} {objects.OwnRevocations}";
        var now = time.GetUtcNow();
        // One from a clock that was ahead is not valid yet.
        if (_tokens.TryGetValue(key, out var known) && known.Epoch == epoch && known.IssuedAt <= now && now < known.RenewAt)
            return known.Token;
        var answer = await objects.CreateTokenAsync(pod, projection, cancel);
        var lifetime = (answer.ExpirationTimestamp ?? now.UtcDateTime) - now.UtcDateTime;
        _tokens[key] = (answer.Token, now, now.AddDays(Math.Min(lifetime.TotalDays * Renewed, 1)), epoch);
        return answer.Token;
    }
}
