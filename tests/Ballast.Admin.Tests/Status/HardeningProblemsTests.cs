using System.Net;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Setup;
using Ballast.Admin.Status;
using k8s.Models;

namespace Ballast.Admin.Tests.Status;

public sealed class HardeningProblemsTests
{
    [Theory]
    [InlineData(1, false, 5, true, false)]
    [InlineData(1, false, 16, false, true)]
    [InlineData(5, false, 9, true, true)]
    [InlineData(5, true, 9, false, false)]
    [InlineData(40, false, 55, false, false)]
    public void A_kubelet_waits_if_its_last_requests_are_unanswered(
        int lastAge,
        bool isLastIssued,
        int firstAge,
        bool isFirstIssued,
        bool waits
    )
    {
        var now = DateTime.UtcNow;

        var problems = PendingServingRequests.Of([Request(firstAge, isFirstIssued), Request(lastAge, isLastIssued)], now);

        Assert.Equal(waits ? "w1" : null, problems.SingleOrDefault()?.Evidence);

        V1CertificateSigningRequest Request(int minutes, bool isIssued) =>
            new()
            {
                Metadata = new() { CreationTimestamp = now.AddMinutes(-minutes) },
                Spec = new() { Username = "system:node:w1" },
                Status = new() { Certificate = isIssued ? [1] : null },
            };
    }

    [Fact]
    public void A_broken_audit_policy_is_named_and_only_a_missing_one_is_written_again()
    {
        using var folder = new TemporaryFolder();
        var paths = new HostPaths(folder.Path);
        var files = new HostFiles(
            new ClusterConfiguration { HasCisProfile = true },
            new("cp", IPAddress.Loopback, paths),
            TimeProvider.System
        );
        files.ControlPlane([]);

        File.WriteAllText(paths.AuditPolicy, "rules: [bad");
        files.ControlPlane([]);
        Assert.Matches("audit-policy-file", Assert.Single(ApiServerFiles.ProblemsOn("cp", paths)).Evidence);

        File.Delete(paths.AuditPolicy);
        Assert.Single(ApiServerFiles.ProblemsOn("cp", paths));
        files.ControlPlane([]);
        Assert.Empty(ApiServerFiles.ProblemsOn("cp", paths));
    }
}
