using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ballast.Admin.Hosts;
using Ballast.Admin.Rollouts;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Waiting;
using Ballast.Testing;
using Ballast.Testing.Etcd;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;

namespace Ballast.Admin.Tests.Rollouts;

public sealed class RolloutDrainTests
{
    private const string OwnMember = "https://127.0.0.1:2379";

    private static readonly IPAddress[] Addresses = [IPAddress.Loopback, IPAddress.Parse("127.0.0.2")];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(OwnMember, 200, 200, true)]
    [InlineData(OwnMember + ",https://127.0.0.2:2379", 200, 200, false)]
    [InlineData(OwnMember, 200, 500, false)] // Its clients have nowhere to go.
    [InlineData(OwnMember, 500, 200, false)] // It may be shutting down, and a second signal would kill it.
    [InlineData(OwnMember, 200, 200, true, true)]
    public async Task An_API_server_is_drained_before_its_only_etcd_member_restarts(
        string members,
        int own,
        int other,
        bool isDrained,
        bool isUndo = false
    )
    {
        await using var cluster = await EtcdCluster.StartAsync(1);
        using var folder = new TemporaryFolder();
        var host = new Host((await cluster.LeaderAsync(Cancel)).Name, Addresses[0], new HostPaths(folder.Path));
        using var certificate = Certificate();
        await using var ownReadyz = await ServeAsync(new(Addresses[0], 0), certificate, own);
        var port = new Uri(ownReadyz.Urls.Single()).Port;
        await using var otherReadyz = await ServeAsync(new(Addresses[1], port), certificate, other);
        AtomicFile.Write(host.Paths.Pki("ca.crt"), certificate.ExportCertificatePem(), AtomicFile.Public);
        WriteManifest(host, "etcd", "--name=old");
        WriteManifest(host, "kube-apiserver", $"--etcd-servers={members}", $"--secure-port={port}");
        var program = File.CreateSymbolicLink(Path.Combine(folder.Path, "kube-apiserver"), "/bin/cat").FullName;
        using var server = Process.Start(
            new ProcessStartInfo(program) { RedirectStandardInput = true, Environment = { [HostProcesses.Marker] = host.Paths.Root } }
        )!;
        await using var input = server.StandardInput; // Closing it ends the process.
        var scope = new RolloutScope("", host.Paths.Pki("ca.crt"), Addresses, () => cluster.CreateClient(), "");
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancel);

        var clock = new MovableClock();
        var manifests = new HostRollout(host, scope, clock) { Journal = new(host.Paths) };
        // As release 0.12.0 has left it.
        if (isUndo)
            AtomicFile.Write(Path.Combine(host.Paths.Kubernetes, "tmp/kubeadm-backup-manifests/etcd.yaml"), "new", AtomicFile.Secret);

        var rollout = isUndo ? manifests.PutBackAsync(stop.Token) : manifests.RunAsync((_, _) => "new", stop.Token);
        var written = Eventually.TrueAsync(() => rollout.IsCompleted || File.ReadAllText(host.Paths.Manifest("etcd")) == "new");
        await clock.SkipAsync(TimeSpan.FromSeconds(own == 200 ? 0 : 10), written); // the wait for a server that is not ready
        var state = HostProcess.StateOf(server.Id);
        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => rollout);
        Assert.Equal(isDrained ? "not running" : "running", state);
    }

    private static void WriteManifest(Host host, string component, params string[] flags) =>
        AtomicFile.Write(
            host.Paths.Manifest(component),
            $"""
            apiVersion: v1
            kind: Pod
            metadata:
              name: {component}
            spec:
              containers:
              - name: {component}
                image: {component}
                command: [{component}, '{string.Join("', '", flags)}']
            """,
            AtomicFile.Secret
        );

    private static X509Certificate2 Certificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=kube-apiserver", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        Array.ForEach(Addresses, names.AddIpAddress);
        request.CertificateExtensions.Add(names.Build());
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddHours(1));
    }

    private static async Task<WebApplication> ServeAsync(IPEndPoint endpoint, X509Certificate2 certificate, int status)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrel(kestrel => kestrel.Listen(endpoint, listen => listen.UseHttps(certificate)));
        var server = builder.Build();
        server.Run(context =>
        {
            context.Response.StatusCode = status;
            return Task.CompletedTask;
        });
        await server.StartAsync(Cancel);
        return server;
    }
}
