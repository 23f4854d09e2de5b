using System.Diagnostics;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Hosts.Platforms;

/// <summary>
/// Empty Debian 13 machines with sshd, and a laptop on their router. The laptop's SSH configuration logs in as <see cref="SshLayer.User"/>
/// with a key, and knows every machine's host key. The machines have no internet.
/// </summary>
internal sealed class SshDatacenter : IAsyncDisposable
{
    private readonly Dictionary<string, string> _hostKeys = [];

    private SshDatacenter(Datacenter site) => Site = site;

    /// <summary>Its network, kubectl, notes, and <see cref="Datacenter.HasPassed"/>.</summary>
    public Datacenter Site { get; }

    /// <summary>Where the laptop's commands run, and their home.</summary>
    public string Folder => Site.Folder;

    /// <summary>The machines that are added from now on can lose what they have not synced.</summary>
    public bool HasVolatileDisks { get; set; }

    public string KnownHosts => Path.Combine(Folder, "known_hosts");

    private string Key => Path.Combine(Folder, "id_ed25519");

    private string Config => Path.Combine(Folder, "ssh_config");

    /// <param name="isBare">Without etcd, containerd, runc and the CNI plugins, which are then in apt's cache.</param>
    /// <param name="hasBallast">With this build as <c>/usr/bin/ballast</c>, at no cost: for tests that do not begin with apply.</param>
    /// <param name="cached">Further packages that the machines can install.</param>
    public static async Task<SshDatacenter> CreateAsync(bool isBare = false, bool hasBallast = false, params IReadOnlyList<string> cached)
    {
        var site = new Datacenter(await SshLayer.OnDebian13Async(isBare, cached), await RoutedNetwork.CreateAsync());
        var datacenter = new SshDatacenter(site);
        if (hasBallast)
            site.Root = $"{await datacenter.ProgramLayerAsync()}:{site.Root}";
        await NewKeyAsync(datacenter.Key);
        await File.WriteAllTextAsync(
            datacenter.Config,
            $"""
            User {SshLayer.User}
            IdentityFile {datacenter.Key}
            IdentityAgent none
            UserKnownHostsFile {datacenter.KnownHosts}
            GlobalKnownHostsFile /dev/null
            """
        );
        return datacenter;
    }

    /// <summary>Boots machines, all at once. Those of one zone (1 to 3) share a link; addresses end in 11, 12 and so on.</summary>
    public async Task<DebianMachine[]> AddAsync(params (string Name, int Zone)[] machines)
    {
        DebianMachine[] added = [.. machines.Select(machine => Site.Rack(machine.Name, machine.Zone))];
        foreach (var machine in added)
        {
            await AdmitAsync(machine.Address, machine.PathWhileOff);
            if (HasVolatileDisks)
                await machine.AddDiskAsync();
        }
        await Task.WhenAll(added.Select(machine => machine.SwitchOnAsync()));
        return added;
    }

    /// <summary>Exchanges keys with a machine that is still off.</summary>
    /// <param name="pathOf">Where to put one of its files.</param>
    public async Task AdmitAsync(string address, Func<string, string> pathOf) => Know(address, await ProvisionAsync(pathOf));

    /// <summary>Installs a machine anew: it is empty, and has its old name and address, and a new host key.</summary>
    /// <param name="machine">It may be off.</param>
    /// <param name="acceptsKey">Whether the laptop learns the new key.</param>
    public async Task WipeAsync(DebianMachine machine, bool acceptsKey = true)
    {
        await machine.WipeAsync();
        var key = await ProvisionAsync(machine.PathWhileOff);
        if (acceptsKey)
            Know(machine.Address, key);
        await machine.SwitchOnAsync();
    }

    /// <summary>Boots machines that are off with their disks, and new addresses.</summary>
    public Task MoveAsync(int zone, params DebianMachine[] machines)
    {
        foreach (var machine in machines)
        {
            var key = _hostKeys[machine.Address];
            machine.MoveTo(zone);
            Know(machine.Address, key);
        }
        return Task.WhenAll(machines.Select(machine => machine.SwitchOnAsync()));
    }

    /// <summary>Writes <c>cluster.yaml</c> on the laptop.</summary>
    public Task WriteClusterFileAsync(string yaml) => File.WriteAllTextAsync(Path.Combine(Folder, "cluster.yaml"), yaml);

    /// <summary>Runs a script on the laptop, where <c>ballast</c> is this build.</summary>
    public Task<ShellResult> RunAsync(string script, string? input = null, TimeSpan? limit = null) =>
        Shell.RunAsync("nsenter", OnLaptop(script), input: input, limit: limit ?? TimeSpan.FromMinutes(8));

    /// <summary>The output of a script that must succeed.</summary>
    public async Task<string> MustAsync(string script) => (await RunAsync(script)).MustSucceed().Output.Trim();

    /// <summary>Starts <c>ballast</c> on the laptop, as a process that the caller reads and ends.</summary>
    public Process Start(string arguments) =>
        Process.Start(
            new ProcessStartInfo("nsenter", OnLaptop($"exec ballast {arguments} 2>&1"))
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            }
        )!;

    public ValueTask DisposeAsync() => Site.DisposeAsync();

    private string[] OnLaptop(string script) =>
        [
            $"--net={Site.Network.RouterNamespace}",
            $"--wd={Folder}",
            "env",
            $"HOME={Folder}",
            $"BALLAST_SSH_CONFIG={Config}",
            $"PATH={Path.GetDirectoryName(TestCluster.Program)}:{Environment.GetEnvironmentVariable("PATH")}",
            "sh",
            "-ec",
            script,
        ];

    /// <returns>The machine's new host key.</returns>
    private async Task<string> ProvisionAsync(Func<string, string> pathOf)
    {
        File.Copy(Key + ".pub", pathOf("/etc/ssh/authorized_keys"));
        await File.WriteAllTextAsync(pathOf("/etc/ssh/sshd_config.d/keys.conf"), "AuthorizedKeysFile /etc/ssh/authorized_keys");
        return await NewKeyAsync(pathOf("/etc/ssh/ssh_host_ed25519_key"));
    }

    private void Know(string address, string key)
    {
        _hostKeys[address] = key;
        File.WriteAllLines(KnownHosts, _hostKeys.Select(known => $"{known.Key} {known.Value}"));
    }

    /// <summary>Hard links where they are possible: all machines then share the program's memory.</summary>
    private async Task<string> ProgramLayerAsync()
    {
        const string Make = """
            mkdir -p "$1/usr/lib/ballast" "$1/usr/bin"
            cp -al "$2/." "$1/usr/lib/ballast" 2>/dev/null || cp -a "$2/." "$1/usr/lib/ballast"
            ln -s ../lib/ballast/ballast "$1/usr/bin/ballast"
            """;
        var layer = Path.Combine(Folder, "program");
        (await Shell.RunAsync("sh", ["-ec", Make, "sh", layer, Path.GetDirectoryName(TestCluster.Program)!])).MustSucceed();
        return layer;
    }

    private static async Task<string> NewKeyAsync(string file)
    {
        (await Shell.RunAsync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-C", "", "-f", file])).MustSucceed();
        return (await File.ReadAllTextAsync(file + ".pub")).Trim();
    }
}
