using Ballast.Integration.Tests.Clusters;
using Ballast.Integration.Tests.Hosts.Platforms;

namespace Ballast.Integration.Tests.Hosts.Apply;

/// <summary>What <c>patch</c> meets on a machine that others look after too.</summary>
[Trait("Category", "Long")]
public sealed class PatchCasesTests
{
    /// <summary>Each takes a name, a version, a further line of its control file, and its script.</summary>
    private const string Repository = """
        rm -f /etc/apt/sources.list.d/*; echo 'deb [trusted=yes] file:/srv/updates ./' >/etc/apt/sources.list
        mkdir -p /srv/updates/build/DEBIAN; cd /srv/updates
        build() {
          printf 'Package: %s\nVersion: %s\nArchitecture: all\nMaintainer: test\n%bDescription: test\n' $1 $2 "$3" >build/DEBIAN/control
          printf '#!/bin/sh -e\n%s\n' "$4" >build/DEBIAN/postinst; chmod 755 build/DEBIAN/postinst
          dpkg-deb --build build $1-$2.deb >/dev/null
        }
        have() { build "$@"; dpkg -i $1-$2.deb >/dev/null; }
        offer() {
          build "$@"
          { cat build/DEBIAN/control; echo "Filename: ./$1-$2.deb"; echo "Size: $(wc -c <$1-$2.deb)"
            echo "SHA256: $(sha256sum $1-$2.deb | cut -d' ' -f1)"; echo; } >>Packages
        }

        """;

    private SshDatacenter _laptop = null!;
    private DebianMachine _machine = null!;

    [Fact]
    public async Task It_finishes_what_it_begins_and_overlooks_nothing()
    {
        await using var laptop = _laptop = await SshDatacenter.CreateAsync();
        _machine = (await laptop.MachinesAsync("cp1"))[0];
        await laptop.DescribeAsync([_machine], "backups: {enabled: false}");
        await laptop.ApplyAsync();
        await WaitsForStorageAsync();
        await OutlivesTheLaptopAsync();
        await FindsReplacedCodeAsync();
        await FindsHiddenUpdatesAsync();

        await IsToldOfAnInhibitorAsync();
        laptop.Site.HasPassed = true;
    }

    private async Task OutlivesTheLaptopAsync()
    {
        await _machine.MustAsync(
            $"{Repository}have slow 1; apt-mark auto slow; offer slow 2 '' 'touch /srv/begun; until [ -e /srv/go ]; do echo waiting; sleep 1; done'"
        );
        using (var patch = _laptop.Start("patch -f cluster.yaml"))
        {
            await TestCluster.EventuallyAsync(
                () => Task.FromResult(File.Exists(_machine.PathOf("/srv/begun"))),
                Laptop.Timeout,
                "the script runs"
            );
            await _laptop.MustAsync($"kill -TERM {patch.Id}");
            await patch.WaitForExitAsync(TestContext.Current.CancellationToken);
        }
        await _machine.MustAsync("sleep 3; touch /srv/go");
        await PatchAsync("");
        Assert.Equal(
            "2 installed slow",
            await _machine.MustAsync("dpkg-query -Wf '${Version} ${db:Status-Status} ' slow; apt-mark showauto slow")
        );
        Assert.Contains("Nothing to change.", await PatchAsync(), StringComparison.Ordinal);
    }

    private async Task FindsReplacedCodeAsync()
    {
        await _machine.MustAsync("cd /usr/bin; cp containerd containerd.new; mv containerd.new containerd");
        Assert.Contains("reboot for the replaced /usr/bin/containerd", await PatchAsync(), StringComparison.Ordinal);
        // Never installed: OpenSSL needs the real one, so both kinds of build map it.
        await _machine.MustAsync($"{Repository}cp Packages before; offer libzstd1 99");
        Assert.Contains("reboot for libzstd1", await PatchAsync(), StringComparison.Ordinal);
        await _machine.MustAsync("cd /srv/updates; cat before >Packages");
    }

    private async Task FindsHiddenUpdatesAsync()
    {
        await _machine.MustAsync(
            $@"{Repository}have etcdutl 1.7.1; offer etcdutl 1.7.2; offer etcdutl 2.1.0; have needy 1; offer needy 2 'Depends: missing\n'"
        );
        var plan = await PatchAsync();
        Assert.Matches(@"Install 1 update, .*\s+etcdutl 1.7.1 → 1.7.2", plan);
        Assert.Contains("etcdutl 1.7.1 → 2.1.0 is held back", plan, StringComparison.Ordinal);
        Assert.Contains("needy 1 → 2 is kept back by apt on cp1", plan, StringComparison.Ordinal);
    }

    private async Task IsToldOfAnInhibitorAsync()
    {
        await _machine.MustAsync("systemd-run --quiet --unit=backup systemd-inhibit --what=shutdown --why=backup sleep 600");
        Assert.Matches("it refuses to reboot .*inhibitor", await PatchAsync("--yes", code: 1));
        Assert.Equal("1.7.2", await _machine.MustAsync("dpkg-query -Wf '${Version}' etcdutl"));
        Assert.Equal("", await _laptop.KubectlAsync("get node cp1 -o 'jsonpath={.spec.unschedulable}'"));

        await _machine.MustAsync("systemctl stop backup");
        var patch = PatchAsync("--yes");
        // A container cannot complete its own reboot.
        await TestCluster.EventuallyAsync(() => Task.FromResult(_machine.HasHalted), Laptop.Timeout, "it has shut down");
        await _machine.SwitchOffAsync();
        await _machine.SwitchOnAsync();
        await patch;
        Assert.Contains("Nothing to change.", await PatchAsync(), StringComparison.Ordinal);
    }

    private async Task WaitsForStorageAsync()
    {
        const string Check = "healthChecks: [{apiVersion: v1, kind: Node, condition: has(metadata.labels.healed), timeout: 1s}]";
        const string Flag =
            "---\napiVersion: kubeadm.k8s.io/v1beta4\nkind: ClusterConfiguration\nscheduler: {extraArgs: [{name: v, value: '3'}]}";
        await _laptop.DescribeAsync([_machine], $"backups: {{enabled: false}}\n{Check}\n{Flag}");
        Assert.Matches("does not hold for Node cp1", await _laptop.BallastAsync("reboot --yes", code: 1));
        await _laptop.BallastAsync("reboot --abort");

        // A flag drains nothing, and may be what mends the fault.
        Assert.Matches("fails already.*does not hold for Node cp1", await _laptop.BallastAsync("apply"));
        await _laptop.KubectlAsync("label node cp1 healed=yes");
    }

    private async Task<string> PatchAsync(string flags = "--dry-run", int code = 0)
    {
        var result = await _laptop.RunAsync($"ballast patch -f cluster.yaml {flags} 2>&1", limit: Laptop.Timeout);
        _laptop.Site.Print($"patch {flags}\n{result.Output}");
        Assert.Equal(code, result.Code);
        return result.Output;
    }
}
