using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Ballast.Admin.Certificates;
using Ballast.Admin.HostSets;
using Ballast.ComponentBase.Serving;
using Ballast.Drills.Checks;
using Ballast.Drills.Stages;

namespace Ballast.Drills.Scenarios;

internal sealed class CertificatesExpiring()
    : Scenario(
        "certificates-expiring",
        "Every certificate is seconds from expiring. Status warns, and renewal replaces them in time, without a restart."
    )
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(26);
    private static readonly Limit Warned = Measure.Until("status warns", "ballast status named a certificate").AtMost(10);
    private static readonly Limit InUse = Measure.Until("certificate served", "the endpoint served the changed certificate").AtMost(12);

    internal override IReadOnlyList<Limit> Limits =>
        [Warned, InUse, NothingFails, Measure.ApiStall.AtMost(3), LeadersStay, ApplicationUnharmed];

    internal override async Task PlayAsync(Stage stage)
    {
        var hosts = stage.Up.CertificateHosts;
        var time = stage.Target.Time;
        await LockAsync(stage, hosts);
        stage.Fault($"replace all certificates with ones that expire in {(Lifetime + stage.Hold).TotalSeconds:0} s");
        stage.Repairs.Add("renew all certificates", () => Renew(lifetime: null));
        Renew(Lifetime + stage.Hold);
        var expiry = time.GetUtcNow() + Lifetime + stage.Hold;

        await stage.ExpectAsync(Warned, async cancel =>
            (await stage.Target.StatusAsync(cancel)).Problems.Any(p => p.Contains(" expires on ", StringComparison.Ordinal))
        );
        await stage.ExpectAsync(InUse, async cancel => await ServedUntilAsync(stage.Target, cancel) <= expiry);
        await stage.HoldAsync();
        await stage.RepairAsync();
        await stage.UntilAsync("the replaced certificates have expired", () => time.GetUtcNow() > expiry);
        await stage.PauseAsync(3);

        void Renew(TimeSpan? lifetime)
        {
            foreach (
                var renewal in hosts.Select(host => new CertificateRenewal(host.Paths, host.Authorities, time) { Lifetime = lifetime })
            )
                renewal.RenewWhileLocked(HostCertificate.All, onlyDue: false);
        }
    }

    /// <summary>Hosts renew what is due by themselves, first 30 s after their start. That would end the fault before it is seen.</summary>
    private static async Task LockAsync(Stage stage, IReadOnlyList<CertificateHost> hosts)
    {
        List<IDisposable> locks = [];
        stage.Cleanups.Add("unlock the certificates", () => locks.ForEach(held => held.Dispose()));
        foreach (var host in hosts)
            locks.Add(await CertificateRenewal.LockAsync(host.Paths, stage.Target.Time, stage.Cancel));
    }

    private static async Task<DateTimeOffset> ServedUntilAsync(Target target, CancellationToken cancel)
    {
        using var authority = X509Certificate2.CreateFromPem(await File.ReadAllTextAsync(target.Cluster.CaFile, cancel));
        using var tcp = new TcpClient();
        await tcp.ConnectAsync(target.Api.BaseUri.Host, target.Api.BaseUri.Port, cancel);
        await using var tls = new SslStream(tcp.GetStream());
        await tls.AuthenticateAsClientAsync(
            new()
            {
                TargetHost = "kubernetes",
                AllowTlsResume = false,
                CertificateChainPolicy = OfflineTrust.Policy([authority]),
            },
            cancel
        );
        return ((X509Certificate2)tls.RemoteCertificate!).NotAfter;
    }
}
