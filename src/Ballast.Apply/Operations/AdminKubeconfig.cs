using Ballast.Admin;
using Ballast.Admin.Kubeconfigs;
using Ballast.Apply.Machines;
using Ballast.Client;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Linux;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Apply.Operations;

/// <summary>
/// The administrator's kubeconfig as a file that works on this machine. If the endpoint does not answer here, it leads through an
/// <see cref="ApiTunnel"/>, which ends when this is disposed.
/// </summary>
public sealed class AdminKubeconfig : IAsyncDisposable
{
    private static readonly TimeSpan DirectTimeout = TimeSpan.FromSeconds(4);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("ballast-kubeconfig-");
    private ApiTunnel? _tunnel;

    private AdminKubeconfig() { }

    /// <summary>It is deleted when this is disposed.</summary>
    public string Path => System.IO.Path.Combine(_folder.FullName, "admin.conf");

    public Uri Endpoint { get; private set; } = null!;

    /// <summary>As the control planes have it, with the endpoint.</summary>
    public string Original { get; private set; } = "";

    public bool IsTunneled => _tunnel is not null;

    /// <summary>Where commands leave it for the user. Nothing reads it there.</summary>
    public static string UsualPath(ClusterMachines machines) =>
        System.IO.Path.Combine(UsualFolder, Uri.EscapeDataString(machines.File.Name ?? machines.File.Cluster.ClusterName) + ".conf");

    public static string UsualFolder =>
        System.IO.Path.Combine(
            Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify),
            ".kube/ballast"
        );

    /// <exception cref="ClusterException">No control plane has one.</exception>
    public static async Task<AdminKubeconfig> OpenAsync(
        ClusterMachines machines,
        TimeProvider time,
        CancellationToken cancel,
        bool alwaysTunnel = false
    )
    {
        var (host, content) = await machines.AdminConfAsync(cancel);
        var kubeconfig = new AdminKubeconfig { Original = System.Text.Encoding.UTF8.GetString(content) };
        try
        {
            AtomicFile.Write(kubeconfig.Path, kubeconfig.Original, AtomicFile.Secret);
            kubeconfig.Endpoint = ServerIn(kubeconfig.Original, $"admin.conf of {host.Name}");
            if (alwaysTunnel || !await kubeconfig.AnswersAsync(cancel))
                kubeconfig.LeadThrough(new([host, .. machines.Hosts.Except([host])], kubeconfig.Endpoint, time));
            return kubeconfig;
        }
        catch
        {
            await kubeconfig.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_tunnel is not null)
            await _tunnel.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    private static Uri ServerIn(string text, string name)
    {
        var file = ConfigurationFile.Parse(text, name);
        var server = KubeconfigDocument.Server(new KubeconfigDocument(file).CurrentCluster);
        file.Check(problems => new ClusterException(problems));
        return server!;
    }

    /// <summary>Not only whether the port is open: in this machine's network, a private address may be somebody else's.</summary>
    private async Task<bool> AnswersAsync(CancellationToken cancel)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        deadline.CancelAfter(DirectTimeout);
        using var api = ClientFactory.Create(Path, "ballast");
        try
        {
            await api.GetAsync<VersionInfo?>("version", deadline.Token);
            return true;
        }
        catch (HttpOperationException)
        {
            return true;
        }
        catch (Exception unavailable)
            when (unavailable is HttpRequestException or IOException or OperationCanceledException or TimeoutException)
        {
            cancel.ThrowIfCancellationRequested();
            return false;
        }
    }

    private void LeadThrough(ApiTunnel tunnel)
    {
        _tunnel = tunnel;
        var credentials = EmbeddedCredentials.Read(Path)
            ?? throw new ClusterException("admin.conf on the control planes embeds no client certificate");
        new Kubeconfig($"https://{tunnel.Address}", "tunnel", "kubernetes-admin") { TlsServerName = Endpoint.IdnHost }.Write(
            Path,
            credentials.CaPem,
            credentials.Pair
        );
    }
}
