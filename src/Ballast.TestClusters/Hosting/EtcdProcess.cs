using System.Diagnostics;
using Ballast.ComponentBase.Http;
using Ballast.ComponentBase.Processes;
using Microsoft.Extensions.Logging;

namespace Ballast.TestClusters.Hosting;

/// <summary>A real etcd with one member, on the loopback address, with its data in the cluster's folder.</summary>
internal sealed class EtcdProcess : IAsyncDisposable
{
    private readonly ClusterEnvironment _environment;
    private readonly Process _process;
    private volatile string _lastLine = "";

    public EtcdProcess(string program, ClusterEnvironment environment)
    {
        _environment = environment;
        Address = $"http://127.0.0.1:{ClusterEnvironment.FreePort()}";
        string[] arguments =
        [
            $"--data-dir={environment.PathOf("etcd")}",
            $"--listen-client-urls={Address}",
            $"--advertise-client-urls={Address}",
            "--listen-peer-urls=http://127.0.0.1:0",
        ];
        try
        {
            _process = new ProcessSpec(program, arguments) { Environment = RemoveEtcdVariables }.Start();
        }
        catch (ProcessException missing)
        {
            throw new TestClusterException($"EtcdPath: {missing.Message}", missing);
        }
        var log = environment.Context.Logs.CreateLogger("etcd");
        _process.ErrorDataReceived += (_, line) => log.LogDebug("{Line}", _lastLine = line.Data ?? _lastLine);
        _process.BeginErrorReadLine();
        _process.BeginOutputReadLine();
    }

    public string Address { get; }

    public async Task WaitUntilReadyAsync(CancellationToken cancel)
    {
        using var http = new HttpTransport().CreateClient(_environment.Options.Timeout);
        await _environment.WaitAsync("etcd", NotReadyBecauseAsync, cancel);

        async Task<string?> NotReadyBecauseAsync()
        {
            if (_process.HasExited)
            {
                await _process.WaitForExitAsync(cancel);
                throw new TestClusterException($"EtcdPath: it exited with code {_process.ExitCode}: {_lastLine}");
            }
            try
            {
                return
                    await http.GetStringAsync($"{Address}/health", cancel) is var health
                    && health.Contains("true", StringComparison.Ordinal)
                    ? null
                    : health;
            }
            catch (HttpRequestException notYet)
            {
                return notYet.Message;
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill(entireProcessTree: true);
        await _process.WaitForExitAsync();
        _process.Dispose();
    }

    /// <summary>etcd takes every flag from a variable too, which could make it join the user's own cluster.</summary>
    private static void RemoveEtcdVariables(IDictionary<string, string?> variables)
    {
        foreach (var name in variables.Keys.Where(IsSetting).ToList())
            variables.Remove(name);

        static bool IsSetting(string name) => name.StartsWith("ETCD_", StringComparison.Ordinal) && name != "ETCD_UNSUPPORTED_ARCH";
    }
}
