using System.Diagnostics;

namespace Ballast.Integration.Tests.Hosts.Platforms;

/// <summary>Machines of one Debian behind a router, each with Ballast's package. If the test fails, disposing prints their logs.</summary>
internal sealed class Datacenter(string root, RoutedNetwork network) : IAsyncDisposable
{
    public const string Endpoint = $"{RoutedNetwork.Router}:6443";

    private readonly List<DebianMachine> _machines = [];
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private string? _package;

    public RoutedNetwork Network => network;

    public IReadOnlyList<DebianMachine> Machines => _machines;

    /// <summary>The files of the machines that are added from now on: a folder, or an overlay's layers.</summary>
    public string Root { get; set; } = root;

    /// <summary>For the files of what runs on the router.</summary>
    public string Folder { get; } = Directory.CreateTempSubdirectory("ballast-router-").FullName;

    /// <summary>Set by a test that has come to its end.</summary>
    public bool HasPassed { get; set; }

    public static async Task<Datacenter> OfAsync(string suite) => new(await DebianRoot.OfAsync(suite), await RoutedNetwork.CreateAsync());

    public async Task<DebianMachine> AddAsync(string name, int zone)
    {
        _package ??= await DebianPackage.InAsync(Folder);
        var machine = Rack(name, zone);
        await machine.SwitchOnAsync();
        File.Copy(_package, machine.PathOf("/srv/ballast.deb"));
        await machine.MustAsync("dpkg --force-unsafe-io --install /srv/ballast.deb");
        return machine;
    }

    /// <summary>Adds a machine that is off, and has nothing of Ballast.</summary>
    public DebianMachine Rack(string name, int zone)
    {
        _machines.Add(new(name, Root, network, zone, 11 + _machines.Count));
        return _machines[^1];
    }

    /// <summary>On the router, at <see cref="Endpoint"/>.</summary>
    public async Task StartHAProxyAsync(IEnumerable<DebianMachine> planes)
    {
        var file = Path.Combine(Folder, "haproxy.cfg");
        await File.WriteAllTextAsync(
            file,
            $"""
            listen api
              bind {Endpoint}
              maxconn 500
              timeout connect 2s
              timeout client 1h
              timeout server 1h
              option redispatch 1
              option httpchk GET /readyz
              default-server check check-ssl verify none inter 2s fall 2 rise 1 on-marked-down shutdown-sessions
              {string.Join("\n  ", planes.Select(plane => $"server {plane.Name} {plane.Address}:6443"))}

            """
        );
        network.Start("haproxy", "-n", "500", "-f", file);
    }

    /// <summary>kubectl on the router, through the endpoint.</summary>
    public async Task<string> KubectlAsync(string arguments, string? input = null) =>
        (
            await network.RunAsync(
                "sh",
                ["-c", $"kubectl --kubeconfig {Folder}/admin.conf --cache-dir {Folder} --request-timeout 30s {arguments}"],
                input
            )
        )
            .MustSucceed()
            .Output.Trim();

    /// <summary>Notes how far the test has come, and when.</summary>
    public void Print(string what) => TestContext.Current.TestOutputHelper?.WriteLine($"{_clock.Elapsed.TotalSeconds, 5:0} s  {what}");

    public async ValueTask DisposeAsync()
    {
        foreach (var machine in _machines.Where(_ => !HasPassed))
            Print($"the logs of {machine.Name}\n{await machine.LogsAsync()}");
        foreach (var machine in _machines)
            await machine.DisposeAsync();
        await network.DisposeAsync();
        Directory.Delete(Folder, recursive: true);
    }
}
