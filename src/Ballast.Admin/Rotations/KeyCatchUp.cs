using Ballast.Admin.Certificates;
using Ballast.Admin.Certificates.Rotation;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Files;
using Ballast.Admin.Hosts;
using Ballast.Admin.HostSets;
using Ballast.Admin.Kubeconfigs;
using Ballast.Admin.Pki;
using Ballast.Admin.Rotations.Keys;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Processes;

namespace Ballast.Admin.Rotations;

/// <summary>Gives a control plane the keys and CAs of the rotations that it has missed. It can be killed and repeated.</summary>
public sealed class KeyCatchUp(Host host, ISteps steps, TimeProvider time)
{
    private readonly HostPaths _paths = host.Paths;

    /// <summary>The text of each shared file that a control plane has, by its name below <c>pki</c>.</summary>
    public static Dictionary<string, string> FilesOn(HostPaths paths) =>
        ControlPlanePki
            .SharedFiles.Append(EncryptionKeys.FileName)
            .Where(name => !FileChecks.IsMissing(paths.Pki(name)))
            .ToDictionary(name => name, name => File.ReadAllText(paths.Pki(name)));

    /// <param name="files"><see cref="FilesOn"/> a control plane that is up to date.</param>
    /// <exception cref="ClusterException">Its API server is not ready with them in time.</exception>
    public async Task RunAsync(IReadOnlyDictionary<string, string> files, CancellationToken cancel)
    {
        var plane = new RestoredControlPlane(host, time);
        using (HostLock.Take(_paths))
        using (await CertificateRenewal.LockAsync(_paths, time, cancel))
        {
            await KeepOldAsync(cancel);
            // A member that the others accept may be needed for their quorum.
            var restartsEtcd = await EtcdHistory.OnAsync(host, time, cancel) is null;
            foreach (var authority in HostCertificate.Authorities.Where(name => files.ContainsKey($"{name}.crt")))
                Follow(authority, files[$"{authority}.crt"], files.GetValueOrDefault($"{authority}.key"));
            await plane.StopAsync(cancel);
            if (restartsEtcd)
                await new HostProcesses(_paths).StopDaemonAsync("etcd", TimeSpan.FromSeconds(5), time, cancel);
            WriteKeys(files);
            SystemdUnit.StartAll();
        }
        await plane.AwaitApiServerAsync(cancel);
    }

    private async Task KeepOldAsync(CancellationToken cancel)
    {
        var folder = Path.Combine(_paths.Kubernetes, "tmp", $"outdated-{EtcdDataFolders.Moment(time)}");
        AtomicFile.Folder(folder);
        if ((await new ProcessSpec("cp", "-aH", _paths.Pki(""), folder).RunAsync(cancel)).Failure is { } failure)
            throw new ClusterException($"its keys cannot be copied to {folder}: {failure}");
        steps.Warn($"its former keys are kept in {folder}");
    }

    /// <param name="key">Null for an external CA, which no rotation replaces.</param>
    private void Follow(string authority, string bundle, string? key)
    {
        var path = _paths.Pki(authority);
        if (key is null || !File.Exists($"{path}.key"))
            return;
        if (KeyPairFiles.Read(path) != new KeyPair(bundle, key))
            KeyPairFiles.Replace(path, new(bundle, key), time);
        using var ca = CertificateAuthority.Load(path);
        foreach (var certificate in HostCertificate.All.Where(known => known.Authority == authority && known.IsOn(_paths)))
        {
            if (certificate.Read(_paths) is not { } pair || Reissued(pair.CertificatePem, certificate.Name) is not { } signed)
                continue;
            if (certificate.IsKubeconfig)
                EmbeddedCredentials.Read(_paths.Kubeconfig(certificate.File))!.Write(bundle, signed);
            else
                certificate.Replace(_paths, signed, time);
        }
        var serving = KubeletServingRotation.FileOn(_paths);
        if (authority == "ca" && File.Exists(serving) && Reissued(File.ReadAllText(serving), serving) is { } renewed)
            AtomicFile.Write(serving, renewed.CertificatePem + renewed.KeyPem, AtomicFile.Secret);

        KeyPair? Reissued(string pem, string name)
        {
            using var current = HostCertificate.Parse(pem, name);
            return CertificateAuthority.HasSigned(ca.CertificatePem, current) ? null : ca.Reissue(current, time);
        }
    }

    /// <summary>Last, because these tell the next run whether anything is left to do.</summary>
    private void WriteKeys(IReadOnlyDictionary<string, string> files)
    {
        if (files.TryGetValue(EncryptionKeys.FileName, out var encryption))
        {
            var manifest = _paths.Manifest("kube-apiserver");
            AtomicFile.Write(_paths.Pki(EncryptionKeys.FileName), encryption, AtomicFile.Secret);
            AtomicFile.Write(manifest, SecretsKey.WithFlags(File.ReadAllText(manifest), _paths), AtomicFile.Secret);
        }
        AtomicFile.Write(_paths.Pki("sa.pub"), files["sa.pub"], AtomicFile.Public);
        AtomicFile.Write(_paths.Pki("sa.key"), files["sa.key"], AtomicFile.Secret);
    }
}
