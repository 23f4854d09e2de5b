using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ballast.Admin.Certificates.Rotation;
using Ballast.Admin.Hosts;
using Ballast.Admin.Setup;
using Ballast.Admin.Tokens;
using Ballast.ComponentBase.Linux;
using Ballast.Testing.Api;
using k8s.Models;

namespace Ballast.Admin.Tests.Certificates.Rotation;

public sealed class RestoredTrustTests
{
    private static readonly string Old = Authority();
    private static readonly string New = Authority();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("old", false, "new", 1)]
    [InlineData("old new", true, "new", 2)]
    [InlineData("old new", false, "old new", 0)]
    [InlineData("new", false, "new", 0)]
    public async Task Joining_hosts_are_told_the_CA_that_the_hosts_have(string restored, bool wasRotating, string expected, int warnings)
    {
        using var folder = new TemporaryFolder();
        using var server = new InMemoryApiServer();
        using var api = server.CreateClient();
        var (host, steps, record) = (new HostPaths(folder.Path), new NoSteps(), new RotationRecord(api));
        AtomicFile.Write(host.Pki("ca.crt"), New, AtomicFile.Public);
        await JoinAccess.EnsureAsync(api, new("https://192.0.2.1:6443", Bundle(restored)), Cancel);
        if (wasRotating)
            await record.BeginAsync(new NewAuthorities("1", new Dictionary<string, string> { ["ca"] = New }, ""), Cancel);

        await RestoredTrust.MendAsync(api, host, steps, Cancel);

        Assert.False(await RestoredTrust.MendAsync(api, host, steps, Cancel));
        var map = await api.Resources<V1ConfigMap>().GetAsync(ClusterInfo.Namespace, ClusterInfo.Name, Cancel);
        Assert.Equal(Bundle(expected), ClusterInfo.Parse(map.Data[ClusterInfo.ContentKey]).CaPem);
        Assert.Null(await record.FindAsync(Cancel));
        Assert.Equal(warnings, steps.Warnings.Count);
    }

    [Theory]
    [InlineData(RotationStage.AcceptBoth, "1")]
    [InlineData(RotationStage.Reissue, null)]
    public async Task A_rotation_of_the_backups_key_that_only_waited_for_this_backup_is_over(RotationStage done, string? left)
    {
        using var folder = new TemporaryFolder();
        using var server = new InMemoryApiServer();
        using var api = server.CreateClient();
        var (host, record) = (new HostPaths(folder.Path), new RotationRecord(api, RotationKind.Backups));
        AtomicFile.Write(host.Pki("ca.crt"), New, AtomicFile.Public);
        await JoinAccess.EnsureAsync(api, new("https://192.0.2.1:6443", New), Cancel);
        var labels = new Dictionary<string, string> { ["node-role.kubernetes.io/control-plane"] = "" };
        await api.Resources<V1Node>()
            .CreateAsync(
                new()
                {
                    Metadata = new() { Name = "cp1", Labels = labels },
                },
                Cancel
            );
        await record.BeginAsync("1", Cancel);
        await record.RecordAsync("1", "cp1", done, Cancel);

        await RestoredTrust.MendAsync(api, host, new NoSteps(), Cancel);

        Assert.Equal(left, await record.FindIdAsync(Cancel));
    }

    private static string Bundle(string names) => string.Concat(names.Split(' ').Select(name => name == "old" ? Old : New));

    private static string Authority()
    {
        using var key = ECDsa.Create();
        var request = new CertificateRequest("CN=kubernetes", key, HashAlgorithmName.SHA256);
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(100));
        return certificate.ExportCertificatePem() + "\n";
    }
}
