using System.Net;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Apply.Machines;
using Ballast.Apply.Tests.Ssh;

namespace Ballast.Apply.Tests.Machines;

/// <summary>The sshd has mounts of its own.</summary>
public sealed class InstallationTests(TestSshd sshd) : IClassFixture<TestSshd>, IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_folder_from_which_nothing_may_run_is_named_before_anything_is_uploaded()
    {
        await using var machine = await ConnectAsync();
        await machine.ShellAsync("mkdir -p /run/systemd/system; mount -t tmpfs -o noexec opt /opt", [], Cancel);
        await File.WriteAllTextAsync(Path.Combine(_folder.Path, "VERSION"), "1.0.0", Cancel);
        var package = new ProgramPackage(_folder.Path, []);
        var uploads = 0;

        var refusal = await Assert.ThrowsAsync<ClusterException>(PrepareAsync);

        Assert.StartsWith(
            "/opt is mounted noexec, so ballast cannot run from /opt/ballast: run mount -o remount,exec /opt",
            refusal.Message,
            StringComparison.Ordinal
        );
        await machine.ShellAsync("mount -o remount,exec /opt", [], Cancel);
        await PrepareAsync();
        Assert.Equal(1, uploads);

        Task PrepareAsync() => machine.Installation.PrepareAsync(package, _ => Task.FromResult(++uploads), Cancel);
    }

    [Fact]
    public async Task A_processor_that_is_too_old_for_the_runtime_is_named_before_anything_is_uploaded()
    {
        const string Kvm64 = """
            mkdir -p /run/systemd/system
            printf 'model name\t: Common KVM processor\nflags\t\t: fpu sse sse2 pni cx16\n' >"$1"
            mount --bind "$1" /proc/cpuinfo
            """;
        await using var machine = await ConnectAsync();
        await File.WriteAllTextAsync(Path.Combine(_folder.Path, "VERSION"), "1.0.0", Cancel);
        await machine.ShellAsync(Kvm64, [Path.Combine(_folder.Path, "cpuinfo")], Cancel);

        var refusal = await Record.ExceptionAsync(() =>
            machine.Installation.PrepareAsync(new(_folder.Path, []), _ => Task.CompletedTask, Cancel)
        );

        await machine.ShellAsync("umount /proc/cpuinfo", [], Cancel);
        Assert.StartsWith("its processor lacks x86-64-v2", Assert.IsType<ClusterException>(refusal).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_upload_that_is_denied_is_named_with_fapolicyd_if_that_runs()
    {
        const string Fapolicyd = """
            mkdir -p /run/systemd/system
            mount -t tmpfs opt /opt
            mount -t tmpfs bin /usr/local/sbin
            printf '#!/bin/sh\n[ "$*" = "is-active --quiet fapolicyd" ]\n' >/usr/local/sbin/systemctl
            chmod +x /usr/local/sbin/systemctl
            """;
        await using var machine = await ConnectAsync();
        await machine.ShellAsync(Fapolicyd, [], Cancel);
        var program = Directory.CreateDirectory(Path.Combine(_folder.Path, "program")).FullName;
        await File.WriteAllTextAsync(Path.Combine(program, "VERSION"), "1.0.0", Cancel);
        await File.WriteAllTextAsync(Path.Combine(program, "ballast"), "denied", Cancel);

        var refusal = await Assert.ThrowsAsync<ClusterException>(() =>
            machine.Installation.PrepareAsync(new(program, []), upload => upload(), Cancel)
        );

        Assert.Matches("^ballast cannot run on it: .*; fapolicyd is active, .*'allow perm=any", refusal.Message);
    }

    private Task<Machine> ConnectAsync()
    {
        var entry = new ClusterFileHost
        {
            Address = IPAddress.Loopback,
            Ssh = new("127.0.0.1") { User = "root", Port = sshd.Port },
        };
        return Machine.CreateAsync(entry, sshd.Options(_folder.Path), (_, warning) => Assert.Fail(warning), Cancel);
    }
}
