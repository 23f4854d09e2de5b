using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Ballast.Integration.Tests.Clusters;
using Ballast.Integration.Tests.Releases;
using Ballast.Testing;

namespace Ballast.Integration.Tests.Rehearsals;

/// <summary><c>ballast upgrade rehearse</c>, with backups of real clusters.</summary>
public sealed class UpgradeRehearsalTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);

    private readonly string _folder = Directory.CreateTempSubdirectory("ballast-it-").FullName;

    public static TheoryData<string> Formats => [.. Release.Formats];

    /// <summary>The TMPDIR of the command.</summary>
    private string Temporary => Directory.CreateDirectory(Path.Combine(_folder, "tmp")).FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_healthy_cluster_passes_in_silence_and_nothing_outside_is_called()
    {
        var (snapshot, keys) = (Path.Combine(_folder, "backup.db"), Path.Combine(_folder, "encryption.yaml"));
        var port = TestPort.Reserve();
        await using (var cluster = await UpAsync(port, "healthy.yaml", "guarded.yaml"))
        {
            (await cluster.BallastAsync("etcd", "snapshot", "save", snapshot)).MustSucceed();
            File.Copy(Path.Combine(cluster.HostFolder("control-plane-1"), "etc/kubernetes/pki/encryption.yaml"), keys);
        }
        // The webhooks and the backup target. Only now, since the cluster itself does call them. A call would stay pending.
        using var outside = new TcpListener(IPAddress.Loopback, port);
        outside.Start();

        var locked = await RehearseAsync("--backup", snapshot, "--data-dir", _folder);
        Assert.Equal(2, locked.Code);
        Assert.Contains("--encryption-provider-config", locked.Error, StringComparison.Ordinal);

        var run = (await RehearseAsync("--backup", snapshot, "--encryption-provider-config", keys, "-o", "json")).MustSucceed();
        var report = JsonNode.Parse(run.Output)!;
        Assert.Equal("1.36 1.37 3 false []", $"{report["from"]} {report["to"]} {report["nodes"]} {report["breaks"]} {report["findings"]}");
        Assert.Equal(
            ["guard", "gadgets.example.com", "v1.far.example.com"],
            report["notChecked"]!.AsArray().Select(line => $"{line}".Split(": ")[^1])
        );
        Assert.False(outside.Pending(), "the copy has called the webhook or the backup target");
        LeavesNothing();
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task What_would_break_is_named_and_the_cluster_itself_is_not_touched()
    {
        await using var cluster = await UpAsync(TestPort.Reserve(), "healthy.yaml", "troubled.yaml");
        const string Pods = "jsonpath={range .items[*]}{.metadata.uid} {.status.containerStatuses[0].containerID}{end}";
        // The cluster's own CronJob adds a pod every minute.
        string[] listPods = ["get", "pods", "-A", "-l", "!batch.kubernetes.io/job-name", "-o", Pods];
        var pods = await cluster.KubectlAsync(listPods);
        (await cluster.EtcdctlAsync("put", "/registry/limitranges/default/torn", "garbage")).MustSucceed();

        var run = await RehearseAsync("--name", cluster.Name, "--data-dir", cluster.DataDirectory, "-o", "json");

        Assert.True(run.Code == 3, run.Error + run.Output);
        var findings = JsonNode.Parse(run.Output)!["findings"]!
            .AsArray()
            .ToDictionary(f => $"{f!["check"]} {f["name"]}", f => $"{f!["detail"]}");
        Assert.Equal(
            ["drain default/db", "drain default/pinned", "invalid default/lax", "unreadable default/torn"],
            findings.Keys.Order(StringComparer.Ordinal)
        );
        Assert.Matches("default/osd: .*no operator of CephCluster", $"{JsonNode.Parse(run.Output)!["notChecked"]}");
        Assert.Contains("needs 2 healthy pods and has 2", findings["drain default/db"], StringComparison.Ordinal);
        Assert.StartsWith("blocks worker-1: no new pod can run elsewhere", findings["drain default/pinned"], StringComparison.Ordinal);
        (await cluster.EtcdctlAsync("del", "/registry/limitranges/default/torn")).MustSucceed();
        await TestCluster.EventuallyAsync(async () => await cluster.KubectlAsync("get", "--raw", "/readyz") == "ok", Limit, "it is ready");
        Assert.Contains("v1.36.2", await cluster.KubectlAsync("get", "--raw", "/version"), StringComparison.Ordinal);
        Assert.Equal(pods, await cluster.KubectlAsync(listPods));
        LeavesNothing();
    }

    [Theory]
    [MemberData(nameof(Formats))]
    [Trait("Category", "Long")]
    public async Task The_backup_of_a_release_breaks_nothing(string format)
    {
        var run = await RehearseAsync(await BackupOfAsync(format));

        Assert.True(run.Code == 0, run.Error + run.Output);
        Assert.EndsWith("nothing would break.", run.Lines[^1], StringComparison.Ordinal);
        // Up to 0.9.0, a cluster with hollow pods had no StorageClass.
        Assert.All(run.Lines.Skip(1).SkipLast(1), row => Assert.Matches(@"^note +change +storageclasses\S+ local-path +is created", row));
    }

    [Theory]
    [InlineData("INT", 130)]
    [InlineData("KILL", 137)]
    [Trait("Category", "Long")]
    public async Task An_interrupted_rehearsal_leaves_no_secret_and_no_process(string signal, int code)
    {
        var start = new ProcessStartInfo(TestCluster.Program, ["upgrade", "rehearse", .. await BackupOfAsync(Release.Formats.Last())])
        {
            Environment = { ["TMPDIR"] = Temporary },
        };
        using var command = Process.Start(start)!;
        try
        {
            await TestCluster.EventuallyAsync(() => Task.FromResult(Processes().Any(p => p.Contains("/copy/"))), Limit, "the copy starts");
            var folder = new DirectoryInfo(Assert.Single(Directory.GetDirectories(Temporary)));
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute, folder.UnixFileMode);
        }
        finally
        {
            await Shell.RunAsync("sh", ["-c", $"kill -{signal} {command.Id}"]);
            await command.WaitForExitAsync(TestContext.Current.CancellationToken);
        }

        Assert.Equal(code, command.ExitCode);
        if (signal == "KILL")
            await TestCluster.EventuallyAsync(
                () => Task.FromResult(Directory.GetDirectories(Temporary).Length == 0),
                Limit,
                "it is removed"
            );
        LeavesNothing();
    }

    [Fact]
    public async Task Without_isolation_nothing_is_restored()
    {
        var backup = await BackupOfAsync(Release.Formats.Last());
        var unshare = Path.Combine(_folder, "unshare");
        await File.WriteAllTextAsync(unshare, "#!/bin/sh\necho not permitted >&2; exit 1\n", TestContext.Current.CancellationToken);
        File.SetUnixFileMode(unshare, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        var variables = new Dictionary<string, string>
        {
            ["TMPDIR"] = Temporary,
            ["PATH"] = $"{_folder}:{Environment.GetEnvironmentVariable("PATH")}",
        };

        var refused = await Shell.RunAsync(TestCluster.Program, ["upgrade", "rehearse", .. backup], variables);
        var inside = await RehearseAsync("--isolated-in", _folder);

        Assert.Equal((1, 1), (refused.Code, inside.Code));
        Assert.Contains("nothing was restored: not permitted", refused.Error, StringComparison.Ordinal);
        Assert.Contains("is not cut off from the network", inside.Error, StringComparison.Ordinal);
        LeavesNothing();
    }

    private static async Task<TestCluster> UpAsync(int hooks, params string[] manifests)
    {
        string[] shape = ["--control-planes", "1", "--workers", "2", "--kubernetes-version", "1.36", "--encrypt-secrets"];
        var cluster = await TestCluster.UpAsync(shape);
        try
        {
            foreach (var manifest in manifests)
            {
                var text = await File.ReadAllTextAsync(Beside(manifest), TestContext.Current.CancellationToken);
                await cluster.KubectlWithAsync(text.Replace("HOOKS", $"{hooks}"), "create", "-f", "-");
                await cluster.KubectlAsync("rollout", "status", "deployment,statefulset,daemonset", "--timeout=90s");
            }
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    private static string Beside(string name, [CallerFilePath] string source = "") => Path.Combine(Path.GetDirectoryName(source)!, name);

    /// <returns>The options that name it.</returns>
    private async Task<string[]> BackupOfAsync(string format)
    {
        (await Shell.RunAsync("tar", ["-xzf", new Release(format).FileOf("stored.tar.gz"), "-C", _folder])).MustSucceed();
        return ["--target", Path.Combine(_folder, "backups"), "--key", Path.Combine(_folder, "backup.key")];
    }

    private Task<ShellResult> RehearseAsync(params string[] options) =>
        Shell.RunAsync(
            TestCluster.Program,
            ["upgrade", "rehearse", .. options],
            new Dictionary<string, string> { ["TMPDIR"] = Temporary },
            limit: Limit
        );

    private void LeavesNothing()
    {
        Assert.Empty(Directory.GetDirectories(Temporary));
        Assert.Empty(Processes());
    }

    /// <summary>The command lines that name a file of the copy.</summary>
    private List<string> Processes()
    {
        var (found, copy) = (new List<string>(), Temporary);
        foreach (var process in Directory.GetDirectories("/proc").Where(folder => char.IsAsciiDigit(folder[^1])))
        {
            try
            {
                if (File.ReadAllText($"{process}/cmdline") is var line && line.Contains(copy, StringComparison.Ordinal))
                    found.Add(line);
            }
            catch (IOException)
            {
                // It has just ended.
            }
        }
        return found;
    }
}
