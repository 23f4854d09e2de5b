using Ballast.Admin.Adoption;
using Ballast.Admin.SelfRepair;

namespace Ballast.Admin.Tests.Adoption;

public sealed class MemberChecksTests : IDisposable
{
    private readonly KubeadmFolder _host = new();

    public void Dispose() => _host.Dispose();

    [Theory]
    [InlineData("3.6.5", "3.6.13", null)]
    [InlineData("3.6.5", "3.5.16", "EtcdVersion")]
    [InlineData("3.5.26", "3.6.5", "EtcdVersion")]
    [InlineData("3.6.5", null, "EtcdVersion")]
    [InlineData(null, "3.6.5", "Etcd")]
    public void The_machine_must_have_the_members_minor_version_of_etcd(string? running, string? installed, string? check)
    {
        var notes = new AdoptionNotes(["all"]);

        MemberChecks.ToBallast(running, installed, notes);

        Assert.Equal(check, notes.Findings.SingleOrDefault(finding => finding.IsError)?.Check);
    }

    [Theory]
    [InlineData(null, "var/lib/etcd/member/wal")]
    [InlineData("data-dir", "srv/etcd/member/wal")]
    [InlineData("wal-dir", "srv/etcd")]
    public async Task A_member_goes_back_only_with_its_log_wherever_that_is(string? flag, string log)
    {
        if (flag is not null)
        {
            _host.Flags["etcd"].RemoveAll(given => given.StartsWith($"--{flag}=", StringComparison.Ordinal));
            _host.Flags["etcd"].Add($"--{flag}={_host.Paths.Root}/srv/etcd");
        }
        var record = await AdoptedAsync();
        Assert.Equal("[Etcd] this host's member has no data. First: ballast etcd replace", Refusal(record, "3.6.5"));

        KubeadmFolder.Write($"{_host.Paths.Root}/{log}/0-0.wal", "");

        Assert.Null(Refusal(record, "3.6.5"));
    }

    [Fact]
    public async Task A_member_does_not_go_back_during_a_repair_or_after_an_upgrade_of_etcd()
    {
        var record = await AdoptedAsync();
        KubeadmFolder.Write($"{_host.Paths.EtcdData}/member/wal/0-0.wal", "");
        Assert.Null(Refusal(record, "3.6.13"));
        Assert.StartsWith("[EtcdVersion]", Refusal(record, "3.7.0"), StringComparison.Ordinal);

        new RepairJournal(new("c", "m", _host.Paths.EtcdData, "/", []), "its data is gone", "", IsAllowed: true).KeepOn(_host.Paths);

        Assert.StartsWith("[Etcd] this host's member is being repaired", Refusal(record, "3.6.5"), StringComparison.Ordinal);
    }

    private async Task<AdoptionRecord> AdoptedAsync() => await _host.PlanAsync() with { EtcdVersion = "3.6.5" };

    private string? Refusal(AdoptionRecord record, string version)
    {
        var notes = new AdoptionNotes(["all"]);
        MemberChecks.ToKubeadm(_host.Paths, record, version, notes);
        return notes.Findings.SingleOrDefault(finding => finding.IsError) is { } error ? $"[{error.Check}] {error.Sentence}" : null;
    }
}
