using System.Diagnostics;
using System.Text.Json.Nodes;
using Ballast.Integration.Tests.Clusters;
using Ballast.Integration.Tests.Hosts.Apply;
using Ballast.Integration.Tests.Hosts.Platforms;

namespace Ballast.Integration.Tests.Hosts.Remote;

/// <summary>
/// Three control planes behind HAProxy and a worker, and their <c>cluster.yaml</c> on the laptop. They are set up with
/// <c>init</c> and <c>join</c>, as clusters from before <c>apply</c> are. The file names only cp1; the others go by their host names.
/// </summary>
internal sealed class FileCluster(SshDatacenter laptop, DebianMachine[] machines) : IAsyncDisposable
{
    private const string Endpoint = Datacenter.Endpoint;

    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    public SshDatacenter Laptop => laptop;

    public DebianMachine[] Planes => machines[..3];

    public DebianMachine Worker => machines[3];

    public static async Task<FileCluster> CreateAsync()
    {
        var laptop = await SshDatacenter.CreateAsync(hasBallast: true);
        try
        {
            var cluster = new FileCluster(laptop, await laptop.AddAsync(("cp1", 1), ("cp2", 1), ("cp3", 1), ("w1", 1)));
            cluster.Print("the machines are up");
            await cluster.FormAsync();
            return cluster;
        }
        catch
        {
            await laptop.DisposeAsync();
            throw;
        }
    }

    public Task<string> BallastAsync(string arguments, int code = 0) => laptop.BallastAsync(arguments, code);

    public async Task<JsonNode> JsonAsync(string arguments) =>
        await laptop.RunAsync($"ballast {arguments} -f cluster.yaml -o json") is var result && result.Output.Length > 0
            ? JsonNode.Parse(result.Output)!
            : throw new InvalidOperationException(result.Error);

    /// <summary>Runs a command until it prints something, lets it go on for a moment, and kills it as a lost laptop would end it.</summary>
    public async Task KillAfterAsync(string arguments, string text)
    {
        using var command = laptop.Start($"{arguments} -f cluster.yaml");
        await ReadUntilAsync(command, text);
        await Task.Delay(TimeSpan.FromSeconds(4), TestContext.Current.CancellationToken);
        command.Kill();
        Print($"ballast {arguments} is killed");
    }

    /// <returns>The first line with that text.</returns>
    public async Task<string> ReadUntilAsync(Process command, string text)
    {
        while (await command.StandardOutput.ReadLineAsync(TestContext.Current.CancellationToken) is { } line)
        {
            Print(line);
            if (line.Contains(text, StringComparison.Ordinal))
                return line;
        }
        throw new InvalidOperationException($"the command has ended without \"{text}\"");
    }

    /// <summary>With a kubeconfig that is fetched anew, as soon as the API answers.</summary>
    public Task<string> KubectlAsync(string arguments) =>
        TestCluster.EventuallyAsync(
            () => laptop.MustAsync($"kubectl --kubeconfig \"$(ballast kubeconfig -f cluster.yaml)\" --request-timeout 20s {arguments}")!,
            Timeout,
            $"kubectl {arguments}"
        );

    public async Task NothingIsWrongAsync()
    {
        await TestCluster.EventuallyAsync(() => laptop.MustAsync("ballast status -f cluster.yaml")!, Timeout, "nothing is wrong");
        Print("nothing is wrong");
    }

    public void Print(string what) => laptop.Site.Print(what);

    public void Pass() => laptop.Site.HasPassed = true;

    public ValueTask DisposeAsync() => laptop.DisposeAsync();

    private async Task FormAsync()
    {
        await laptop.WriteClusterFileAsync(
            $$"""
            name: prod
            controlPlaneEndpoint: {{Endpoint}}
            hosts:
            - {address: {{Planes[0].Address}}, role: control-plane, name: cp1}
            - {address: {{Planes[1].Address}}, role: control-plane}
            - {address: {{Planes[2].Address}}, role: control-plane}
            - {address: {{Worker.Address}}}
            """
        );
        await laptop.Site.StartHAProxyAsync(Planes);
        var init = await Planes[0].MustAsync($"ballast init --control-plane-endpoint {Endpoint} --upload-certs");
        string[] joins =
        [
            .. init.Split('\n').Select(line => line.Trim()).Where(line => line.StartsWith("ballast join", StringComparison.Ordinal)),
        ];
        await Task.WhenAll(Worker.MustAsync(joins[0]), Planes[1].MustAsync(joins[1]));
        await Planes[2].MustAsync(joins[1]);
        Print("all have joined");
    }
}
