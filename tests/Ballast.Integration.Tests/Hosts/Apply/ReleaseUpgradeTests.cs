using Ballast.Integration.Tests.Clusters;
using Ballast.Integration.Tests.Documents;
using Ballast.Integration.Tests.Hosts.Platforms;

namespace Ballast.Integration.Tests.Hosts.Apply;

/// <summary>A running cluster of a release, which is built from git once and kept in <c>~/.cache/ballast/releases</c>.</summary>
[Trait("Category", "Long")]
public sealed class ReleaseUpgradeTests
{
    private const string LastRelease = "bf876702";

    /// <summary>0.10.0 can neither revoke a certificate nor rotate a key.</summary>
    private const string BeforeRevocations = "ecc67d78";

    private const string Build = """
        kept=$HOME/.cache/ballast/releases/$2; echo "$kept/ballast"
        [ ! -e "$kept" ] || exit 0
        rm -rf "$kept.new"; git clone --quiet --shared --no-checkout "$1" "$kept.new"
        # Clusters run without the public CAs, which a first build needs for NuGet.
        unset BALLAST_PACKAGE SSL_CERT_FILE SSL_CERT_DIR
        cd "$kept.new"; git checkout --quiet "$2"
        # A release is built with the SDK that its global.json names.
        if ! dotnet --version >/dev/null 2>&1; then
          sdk=$(sed -nE 's/.*"version": "([0-9]+)\..*/\1/p' global.json)
          # The package "dotnet" can lag behind, and SDK 10.0.100 fails on 0.10.0 with false warnings (CS8620).
          micromamba create --yes --quiet --prefix "$PWD/out/sdk" --override-channels --channel conda-forge "dotnet-sdk=$sdk" >&2
          export DOTNET_ROOT=$PWD/out/sdk/lib/dotnet PATH=$PWD/out/sdk/lib/dotnet:$PATH
        fi
        eng/build >&2
        mv "$(readlink -f out/ballast)" "$kept"; rm -rf "$kept.new"
        """;

    private const string ApiServer = "/proc/$(pgrep -f 'kube-apiserver [-]-')";

    [Fact]
    public Task The_last_release_is_upgraded_under_load_and_one_host_is_rolled_back() => UpgradeAndRollBackAsync(LastRelease);

    [Fact]
    public Task An_older_release_is_upgraded_and_named_after_a_rollback() => UpgradeAndRollBackAsync(BeforeRevocations);

    private static async Task UpgradeAndRollBackAsync(string release)
    {
        var built = await Shell.RunAsync("sh", ["-ec", Build, "sh", ConsoleCommand.Root(), release], limit: TimeSpan.FromMinutes(20));
        await using var laptop = await SshDatacenter.CreateAsync();
        var machines = await laptop.MachinesAsync("cp1 cp2 cp3 w1 w2");
        var (application, writer, last) = (new VisitedApplication(laptop), new SteadyWriter(laptop), machines[2]);
        await laptop.DescribeAsync(machines, await application.WriteFilesAsync());
        await laptop.ApplyAsync(program: built.MustSucceed().Output.Trim());
        var old = await last.MustAsync($"readlink {ApiServer}/exe");
        await application.StartVisitsAsync();
        await writer.StartAsync(machines[0]);

        await laptop.ApplyAsync();

        Assert.Contains(
            "/ballast.slice/ballast-kube-apiserver-",
            await last.MustAsync($"cat {ApiServer}/cgroup"),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "/ballast.slice/ballast-etcd-",
            await last.MustAsync("cat /proc/$(pgrep -x etcd)/cgroup"),
            StringComparison.Ordinal
        );
        // As kube-bench looks for them.
        foreach (var name in new[] { "kube-apiserver", "kube-controller", "kube-scheduler", "kubelet", "kube-proxy", "load-balancer" })
            Assert.Matches($@"^(\S*/)*{name}", await last.MustAsync($"ps -C {name} -o cmd --no-headers"));
        Assert.Matches("57 pass, 2 exception, 6 fail", await laptop.BallastAsync("doctor --cis", code: 3));
        Assert.Equal("", await laptop.ApplyAsync("--dry-run"));

        await last.MustAsync($"{old} upgrade node");

        Assert.Equal(old, await last.MustAsync($"readlink {ApiServer}/exe"));
        await writer.HasLostNothingAsync();
        await application.HasFailedNobodyAsync(handovers: 2);

        await last.MustAsync($"ln -sfn {old} /usr/bin/ballast");
        if (release == BeforeRevocations)
            await NamesTheOldHostAsync(laptop);
        laptop.Site.HasPassed = true;
    }

    private static async Task NamesTheOldHostAsync(SshDatacenter laptop)
    {
        var dev = (await laptop.BallastAsync("kubeconfig --user dev")).Split('\n')[0];
        foreach (
            var command in new[]
            {
                $"certs revoke {dev} --yes",
                "keys rotate secrets --yes",
                "keys rotate service-accounts --yes",
                "doctor --cis",
            }
        )
        {
            var result = await laptop.RunAsync($"ballast {command} -f cluster.yaml");
            laptop.Site.Print($"{command}\n{result.Output}{result.Error}");
            Assert.Matches("cp3.* (too old|older than)", result.Output + result.Error);
            Assert.NotEqual(0, result.Code);
        }
        Assert.Matches("cp3 runs Ballast 0.10.0, which is too old to refuse revoked", await laptop.BallastAsync("status", code: 3));
    }
}
