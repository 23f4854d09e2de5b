using System.Net;
using System.Net.Sockets;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Phases;
using Ballast.Admin.Phases.Preflight;
using Ballast.Admin.Setup;
using Ballast.Admin.Upgrades;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Tests.Phases.Preflight;

/// <summary>A folder stands in for the machine's disks, kernel and programs.</summary>
public sealed class MachineCheckTests : IDisposable
{
    private const string Release = "6.12.0-55.el10_0.x86_64";

    private readonly TemporaryFolder _root = new();

    public void Dispose() => _root.Dispose();

    [Fact]
    public async Task A_new_disk_for_etcd_counts_as_empty()
    {
        Directory.CreateDirectory(PathOf("var/lib/etcd/lost+found"));
        Assert.Empty(await RunAsync(new ExistingDataCheck()));

        Directory.CreateDirectory(PathOf("var/lib/etcd/member"));
        Assert.Equal("DirAvailable--var-lib-etcd", Assert.Single(await RunAsync(new ExistingDataCheck())).Check);
    }

    [Theory]
    [InlineData("modprobe dnf", $"dnf install kernel-modules-extra-{Release}")]
    [InlineData("modprobe apt-get", $"linux-modules-{Release}")]
    [InlineData("dnf", "install the package kmod")]
    public async Task A_kernel_without_br_netfilter_is_refused_with_its_package(string programs, string remedy)
    {
        var finding = Assert.Single(await RunAsync(Kernel(programs, exitCode: 1)));

        Assert.True(finding.IsError);
        Assert.EndsWith(remedy, finding.Sentence, StringComparison.Ordinal);
    }

    [Fact]
    public async Task It_may_be_loadable_or_there_already_or_not_needed()
    {
        Assert.Empty(await RunAsync(Kernel("modprobe", exitCode: 0)));
        Assert.Empty(await RunAsync(Kernel("modprobe", exitCode: 1), new() { PodNetworkDisabled = true }));
        Directory.CreateDirectory(PathOf("sys/net/bridge"));
        Assert.Empty(await RunAsync(Kernel("modprobe", exitCode: 1)));
    }

    [Fact]
    public async Task A_processor_without_AVX2_is_a_warning()
    {
        Assert.False(Assert.Single(await RunAsync(new ProcessorCheck { LacksAvx2 = true })).IsError);
        Assert.Empty(await RunAsync(new ProcessorCheck { LacksAvx2 = false }));
    }

    [Fact]
    public async Task An_upgrade_needs_br_netfilter_and_the_port_that_etcd_does_not_have_yet()
    {
        var (host, cancel) = (new Host("cp1", IPAddress.Parse("127.254.54.9"), new(_root.Path)), TestContext.Current.CancellationToken);
        var preflight = new UpgradePreflight(new(), "ballast") { Kernel = Kernel("modprobe", exitCode: 1) };
        var etcd = new HostFiles(new(), host, TimeProvider.System).Pods.Etcd([], InitialClusterState.New).Render();
        using var listener = new TcpListener(host.Loopback, 2379);
        listener.Start();
        AtomicFile.Write(host.Paths.Manifest("etcd"), etcd, AtomicFile.Secret);
        Assert.Empty(await preflight.FindAsync(host, cancel));

        AtomicFile.Write(
            host.Paths.Manifest("etcd"),
            etcd.Replace($"{host.Loopback}", "10.0.0.1", StringComparison.Ordinal),
            AtomicFile.Secret
        );
        AtomicFile.Write(host.Paths.Manifest(HostProxy.Component), "", AtomicFile.Secret);

        var refusal = await Assert.ThrowsAsync<ClusterException>(() => preflight.RequireAsync(host, cancel));
        Assert.Matches("lacks the module br_netfilter.*:2379 is in use", refusal.Message);
    }

    private string PathOf(string file) => Path.Combine(_root.Path, file);

    private BridgeNetfilterCheck Kernel(string programs, int exitCode)
    {
        AtomicFile.Write(PathOf("sys/kernel/osrelease"), Release + "\n", AtomicFile.Public);
        foreach (var program in programs.Split(' '))
            AtomicFile.Write(PathOf($"bin/{program}"), $"#!/bin/sh\nexit {exitCode}\n", AtomicFile.Secret | UnixFileMode.UserExecute);
        return new(PathOf("sys")) { Machine = new([PathOf("bin")], [], "", "") };
    }

    private async Task<IReadOnlyList<PreflightFinding>> RunAsync(IPreflightCheck check, ClusterConfiguration? cluster = null)
    {
        var (host, settings) = (
            new Host("cp1", IPAddress.Loopback, new(_root.Path)),
            new HostConfiguration { Runtime = PodRuntime.Containerd }
        );
        using var context = new PhaseContext(cluster ?? new(), host, settings, "ballast", new NoSteps(), TimeProvider.System);
        return await check.RunAsync(context, TestContext.Current.CancellationToken);
    }
}
