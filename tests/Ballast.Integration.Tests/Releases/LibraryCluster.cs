using Ballast.Integration.Tests.Applications;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Releases;

/// <summary>One control plane and one worker with containers, whose kubelets have a credential provider for <c>localhost</c>.</summary>
public sealed class LibraryCluster : IAsyncLifetime
{
    private const string Provider = $$"""
        #!/bin/sh
        echo '{"apiVersion": "credentialprovider.kubelet.k8s.io/v1", "kind": "CredentialProviderResponse", "cacheKeyType": "Image",
          "auth": {"localhost:PORT": {"username": "{{LoopbackRegistry.User}}", "password": "{{LoopbackRegistry.Password}}"} } }'
        """;

    private IAsyncDisposable _registry = null!;

    public string Folder { get; } = Directory.CreateTempSubdirectory("ballast-libraries-").FullName;

    public TestCluster Cluster { get; private set; } = null!;

    /// <summary>An image that only the provider has the password for.</summary>
    public string PrivateImage { get; private set; } = "";

    public async ValueTask InitializeAsync()
    {
        await ContainerCluster.WriteBusyboxAsync($"{Folder}/image.tar", "localhost/pulled:1");
        var registry = await LoopbackRegistry.StartAsync($"{Folder}/image.tar");
        var port = new Uri(registry.Urls.Single()).Port;
        (_registry, PrivateImage) = (registry, $"localhost:{port}/private");
        WriteProgram("provider", Provider.Replace("PORT", $"{port}", StringComparison.Ordinal));
        var providers = Write(
            "providers.yaml",
            $$"""
            {apiVersion: kubelet.config.k8s.io/v1, kind: CredentialProviderConfig, providers: [
              {name: provider, apiVersion: credentialprovider.kubelet.k8s.io/v1, matchImages: ["localhost:{{port}}"], defaultCacheDuration: 1m}]}
            """
        );
        var file = Write(
            "cluster.yaml",
            $$"""
            apiVersion: kubeadm.k8s.io/v1beta4
            kind: JoinConfiguration
            nodeRegistration:
              kubeletExtraArgs:
              - {name: image-credential-provider-config, value: {{providers}} }
              - {name: image-credential-provider-bin-dir, value: {{Folder}} }
            """
        );
        string[] shape = ["--control-planes", "1", "--workers", "1", "--network", "namespaces", "--runtime", "containerd"];
        Cluster = await TestCluster.UpOnDiskAsync([.. shape, "-f", file]);
    }

    public async ValueTask DisposeAsync()
    {
        await Cluster.DisposeAsync();
        await _registry.DisposeAsync();
        Directory.Delete(Folder, recursive: true);
    }

    /// <returns>Its path.</returns>
    public string Write(string name, string text)
    {
        File.WriteAllText($"{Folder}/{name}", text);
        return $"{Folder}/{name}";
    }

    /// <returns>Its path.</returns>
    public string WriteProgram(string name, string script)
    {
        var path = Write(name, script);
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        return path;
    }
}
