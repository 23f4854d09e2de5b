using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Ballast.Testing;
using Ballast.Testing.Files;

namespace Ballast.Integration.Tests.Clusters;

/// <summary>
/// A cluster of real processes, made by the built program as a user makes it: <c>ballast up</c> in a folder of its own. Whatever a test
/// does to it, disposing of it ends every process.
/// </summary>
public sealed class TestCluster : IAsyncDisposable
{
    private const string FolderPrefix = "ballast-it-";

    private readonly string _program;
    private readonly string _folder;

    private TestCluster(string program, string folder, string name) => (_program, _folder, Name) = (program, folder, name);

    public string Name { get; }

    /// <summary><c>--data-dir</c>.</summary>
    public string DataDirectory => _folder;

    public string Kubeconfig { get; private set; } = "";

    /// <summary>Further variables for <c>ballast</c>, which the hosts inherit.</summary>
    public IReadOnlyDictionary<string, string>? Environment { get; set; }

    /// <summary>The built program.</summary>
    public static string Program => BuiltProgram.Path;

    public static Task<TestCluster> UpAsync(params string[] options) => UpWithAsync(Program, options);

    /// <summary>A cluster whose hosts run another build. Commands other than <c>up</c> are still this one's.</summary>
    public static Task<TestCluster> UpWithAsync(string program, params string[] options)
    {
        // A stale build is refused now, because it could not take the cluster down later.
        _ = Program;
        return UpInAsync(DataFolder.Create(FolderPrefix), program, options);
    }

    /// <summary>A cluster that is never in a tmpfs: for faults of the disk, and for containers' file systems.</summary>
    public static Task<TestCluster> UpOnDiskAsync(params string[] options) =>
        UpInAsync(Directory.CreateTempSubdirectory(FolderPrefix), Program, options);

    private static async Task<TestCluster> UpInAsync(DirectoryInfo folder, string program, string[] options)
    {
        OtherContainerd.PutOnPath();
        var cluster = new TestCluster(program, folder.FullName, $"t{Random.Shared.Next(10000):0000}");
        try
        {
            if (!options.Contains("--runtime"))
                options = [.. options, "--runtime", "hollow"];
            // Most tests are about something else, and some have servers on loopback that hosts with a network could not reach.
            await cluster.StartAsync(options.Contains("--network") ? options : [.. options, "--network", "loopback"]);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>The cluster in a folder that the test fills itself. It is not started.</summary>
    public static TestCluster In(string folder, string name) => new(Program, folder, name);

    public async Task StartAsync(params string[] options)
    {
        await UpAgainAsync(options);
        Kubeconfig = (await BallastAsync("kubeconfig")).MustSucceed().Output.Trim();
    }

    public async Task<ShellResult> UpAgainAsync(params string[] options) =>
        (
            await Shell.RunAsync(
                _program,
                ["up", .. Selection, "--wait", Patiently("120"), .. options],
                Environment,
                limit: TimeSpan.FromSeconds(180)
            )
        ).MustSucceed();

    /// <summary><c>ballast COMMAND --name … --data-dir …</c>.</summary>
    public Task<ShellResult> BallastAsync(params string[] arguments) => BallastAsync(TimeSpan.FromSeconds(90), arguments);

    /// <summary>As above, for what takes longer.</summary>
    public Task<ShellResult> BallastAsync(TimeSpan limit, params string[] arguments) =>
        Shell.RunAsync(Program, [.. arguments, .. Selection], Environment, limit: limit);

    /// <summary>As above, with the build that made the cluster.</summary>
    public Task<ShellResult> OwnBuildAsync(TimeSpan limit, params string[] arguments) =>
        Shell.RunAsync(_program, [.. arguments, .. Selection], limit: limit);

    /// <summary>Starts a command, and kills it once it has written a file. A time would be its middle only at one speed.</summary>
    /// <param name="hosts">The seed chooses one.</param>
    /// <param name="files">Below <c>/etc/kubernetes</c>. The seed chooses one.</param>
    public async Task BallastKilledAtWriteAsync(string[] hosts, string[] files, params string[] arguments)
    {
        var random = new Random(Seed.OfThisRun());
        var file = Path.Combine(HostFolder(hosts[random.Next(hosts.Length)]), "etc/kubernetes", files[random.Next(files.Length)]);
        var before = Read();
        var written = EventuallyAsync(() => Task.FromResult(Read() != before), TimeSpan.FromMinutes(3), $"{file} changes");
        Assert.True(await BallastKilledWhenAsync(written, arguments), $"it was over before it was killed for {file}");

        string? Read() => File.Exists(file) ? File.ReadAllText(file) : null;
    }

    /// <summary>Starts a command and kills it (SIGKILL) at the moment that is given. False where it had ended before, and not been
    /// killed.</summary>
    public async Task<bool> BallastKilledWhenAsync(Task moment, params string[] arguments)
    {
        using var process = Process.Start(
            new ProcessStartInfo(Program, [.. arguments, .. Selection]) { RedirectStandardOutput = true, RedirectStandardError = true }
        )!;
        var said = Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        var ended = process.WaitForExitAsync(TestContext.Current.CancellationToken);
        var first = await Task.WhenAny(moment, ended);
        await first;
        if (first == moment)
            process.Kill();
        await ended;
        return process.ExitCode == 128 + 9
            || (
                process.ExitCode == 0
                    ? false
                    : throw new InvalidOperationException($"ended with {process.ExitCode}:\n{string.Concat(await said)}")
            );
    }

    /// <summary>Runs kubectl as the administrator.</summary>
    public Task<ShellResult> TryKubectlAsync(params string[] arguments) => KubectlAsync(arguments, input: null);

    /// <summary>Runs kubectl, which must succeed; returns its output.</summary>
    public async Task<string> KubectlAsync(params string[] arguments) =>
        (await KubectlAsync([.. arguments.Select(WithPatience)], input: null)).MustSucceed().Output;

    /// <summary>Runs kubectl with a manifest on its standard input, which must succeed.</summary>
    public async Task<string> KubectlWithAsync(string input, params string[] arguments) =>
        (await KubectlAsync(arguments, input)).MustSucceed().Output;

    /// <summary>Removes what a load wrote, in one request. kubectl would send five a second.</summary>
    public Task DeleteConfigMapsAsync() =>
        KubectlAsync("delete", "--raw", "/api/v1/namespaces/default/configmaps?fieldSelector=metadata.name!=kube-root-ca.crt");

    public async Task<ShellResult> EtcdctlAsync(params string[] arguments)
    {
        var pki = Path.Combine(HostFolder("control-plane-1"), "etc/kubernetes/pki/etcd");
        var status = await StatusAsync();
        var endpoints = string.Join(',', status["etcd"]!.AsArray().Select(m => (string)m!["endpoint"]!));
        return await Shell.RunAsync(
            "etcdctl",
            [$"--endpoints={endpoints}", $"--cacert={pki}/ca.crt", $"--cert={pki}/server.crt", $"--key={pki}/server.key", .. arguments],
            new Dictionary<string, string> { ["ETCDCTL_API"] = "3" }
        );
    }

    public async Task<JsonObject> StatusAsync() => JsonNode.Parse((await BallastAsync("status", "-o", "json")).Output)!.AsObject();

    /// <summary>The host of a lease's holder: <c>kube-scheduler</c> → <c>control-plane-2</c>.</summary>
    public async Task<string> LeaderHostAsync(string lease) => HostOf(await HolderAsync(lease));

    /// <summary>The file that each process of Ballast runs from.</summary>
    public async Task<List<string>> ProgramsAsync() =>
        [
            .. (await StatusAsync())["hosts"]!
                .AsArray()
                .SelectMany(h => h!["components"]!.AsArray())
                .Where(c => (string)c!["name"]! != "etcd")
                .Select(c => File.ResolveLinkTarget($"/proc/{c!["processId"]}/exe", returnFinalTarget: false)!.FullName),
        ];

    public static string HostOf(string holder) => holder[..holder.IndexOf('_', StringComparison.Ordinal)];

    /// <summary>Whether a process of any host has logged a line with all of these words.</summary>
    public bool HasLogged(params string[] words) =>
        Directory
            .EnumerateFiles(HostsFolder, "*.log", SearchOption.AllDirectories)
            .Any(log => File.ReadLines(log).Any(line => words.All(line.Contains)));

    /// <summary>The identity of a lease's holder, which no other process has had.</summary>
    public Task<string> HolderAsync(string lease) =>
        EventuallyAsync(
            async () =>
            {
                var identity = await KubectlAsync("get", "lease", lease, "-n", "kube-system", "-o", "jsonpath={.spec.holderIdentity}");
                return identity.Length > 0 ? identity : null;
            },
            TimeSpan.FromSeconds(20),
            $"somebody holds the lease {lease}"
        );

    public string HostsFolder => Path.Combine(_folder, Name, "hosts");

    public string HostFolder(string host) => Path.Combine(HostsFolder, host);

    /// <summary>Asks again and again until there is an answer, with <see cref="Patience"/>; fails with what was waited for.</summary>
    public static async Task<T> EventuallyAsync<T>(Func<Task<T?>> ask, TimeSpan within, string what)
        where T : class
    {
        var start = Stopwatch.StartNew();
        Exception? last = null;
        while (start.Elapsed < Patience.Of(within))
        {
            var asked = start.Elapsed;
            try
            {
                if (await ask() is { } answer)
                    return answer;
            }
            catch (InvalidOperationException failed)
            {
                last = failed;
            }
            // Most questions start a process. Asking without a pause would take the processors from what is waited for.
            await Task.Delay(
                Math.Clamp((int)(start.Elapsed - asked).TotalMilliseconds * 2, 200, 2000),
                TestContext.Current.CancellationToken
            );
        }
        throw new TimeoutException($"not seen within {start.Elapsed.TotalSeconds:0} s: {what}", last);
    }

    public static Task EventuallyAsync(Func<Task<bool>> ask, TimeSpan within, string what) =>
        EventuallyAsync(async () => await ask() ? "" : null, within, what);

    /// <summary>Whether all these Leases exist, and were renewed after that time.</summary>
    public async Task<bool> HasRenewedAsync(DateTimeOffset since, string ns, params string[] leases)
    {
        var times = await TryKubectlAsync(["-n", ns, "get", "leases", .. leases, "-o", "jsonpath={.items[*].spec.renewTime}"]);
        return times.Code == 0 && times.Output.Split(' ').All(time => DateTimeOffset.TryParse(time, out var renewed) && renewed > since);
    }

    /// <summary>An Event comes some time after what it reports.</summary>
    public Task UntilEventAsync(string reason, string text = "") =>
        EventuallyAsync(
            async () =>
                await KubectlAsync("get", "events", "-A", "--no-headers", $"--field-selector=reason={reason}") is { Length: > 0 } events
                && events.Contains(text, StringComparison.Ordinal),
            TimeSpan.FromSeconds(20),
            $"an event {reason} {text}"
        );

    public async ValueTask DisposeAsync()
    {
        await KeptLogs.SaveAsync(HostsFolder);
        await Shell.RunAsync(Program, ["down", .. Selection], limit: TimeSpan.FromSeconds(90));
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>kubectl's own wait, as in <c>rollout status --timeout=60s</c>.</summary>
    private static string WithPatience(string argument) =>
        Regex.Replace(argument, @"(?<=^--timeout=)(\d+)s$", seconds => Patiently(seconds.Groups[1].Value));

    private static string Patiently(string seconds) =>
        $"{Patience.Seconds(int.Parse(seconds, CultureInfo.InvariantCulture)).TotalSeconds:0}s";

    public static string[] ThreeControlPlanes => ["control-plane-1", "control-plane-2", "control-plane-3"];

    public IReadOnlyList<string> Selection => ["--name", Name, "--data-dir", _folder];

    private Task<ShellResult> KubectlAsync(string[] arguments, string? input) =>
        Shell.RunAsync(
            "kubectl",
            arguments,
            new Dictionary<string, string> { ["KUBECONFIG"] = Kubeconfig, ["HOME"] = _folder },
            input,
            TimeSpan.FromSeconds(150)
        );
}
