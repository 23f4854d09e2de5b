using Ballast.Admin.Certificates;
using Ballast.Admin.HostSets;
using Ballast.Admin.Pki;
using Ballast.Drills.Checks;
using Ballast.Drills.Stages;

namespace Ballast.Drills.Scenarios;

internal sealed class ClocksAhead()
    : Scenario(
        "clocks-ahead",
        "All control planes boot with clocks that are months ahead, and renew their certificates. Once the clocks are corrected, the "
            + "cluster comes back unaided."
    )
{
    /// <summary>A little less than the third of a year at which a certificate is due. For a new one, that is 250 days ahead.</summary>
    private static readonly TimeSpan SeemsLeft = TimeSpan.FromDays(115);

    internal override IReadOnlyList<Limit> Limits => [Measure.WritesBack.AtMost(60), Measure.Recovery.AtMost(90)];

    internal override async Task PlayAsync(Stage stage)
    {
        var planes = stage.Up.Hosts.Where(h => h.IsControlPlane).Select(h => h.Host).ToList();
        var holders = stage.Up.CertificateHosts.IntersectBy(planes.Select(host => host.Name), host => host.Name).ToList();
        var ends = holders.ConvertAll(EndOf);
        var ahead = ends.Max() - SeemsLeft - stage.Target.Time.GetUtcNow();
        Stage.Require(ahead > TimeSpan.FromDays(1), "the certificates are due already");
        Stage.Require(ahead < TimeSpan.FromDays(CertificateAuthority.CertificateDays), "the certificates last for more than a year");
        Stage.Require(planes.All(host => File.Exists(host.Paths.Pki("ca.key"))), "the control planes do not have the CA's key");
        stage.Cleanups.Add("renew the certificates for one year", async () =>
        {
            foreach (var host in holders)
                await Renewal(host).RenewAsync(HostCertificate.All, onlyDue: false, CancellationToken.None);
        });
        var clock = new FakeClock(stage, planes);
        await clock.PrepareAsync();

        stage.Seen.ExcuseRelists();
        stage.Fault($"boot the control planes with clocks that are {ahead.TotalDays:0} days ahead");
        stage.Repairs.Add("correct the clocks", () => clock.Set(TimeSpan.Zero));
        clock.Set(ahead);
        await clock.BootAsync();
        await stage.UntilAsync("the hosts have renewed their certificates", () => holders.All(host => EndOf(host) > ends.Max()));
        await stage.HoldAsync();

        CertificateRenewal Renewal(CertificateHost host) => new(host.Paths, host.Authorities, stage.Target.Time);

        DateTimeOffset EndOf(CertificateHost host) =>
            CertificateExpiration
                .Of(host.Name, host.Paths, host.Authorities, stage.Target.Time)
                .Single(certificate => certificate.Name == "apiserver")
                .ExpirationDate;
    }
}
