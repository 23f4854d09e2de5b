using System.Diagnostics;
using Ballast.Bench.Load.Workloads;

namespace Ballast.Bench.Load.Servers;

/// <summary>A process of this run, with its output in a file.</summary>
internal sealed class ChildProcess
{
    private readonly Process _process;
    private readonly string _logFile;
    private readonly Task _copying;

    private ChildProcess(Process process, string logFile)
    {
        _process = process;
        _logFile = logFile;
        Directory.CreateDirectory(Path.GetDirectoryName(logFile)!);
        var log = TextWriter.Synchronized(new StreamWriter(logFile) { AutoFlush = true });
        _copying = Task.WhenAll(CopyAsync(process.StandardOutput, log), CopyAsync(process.StandardError, log));
    }

    public int Id => _process.Id;

    public string Name => Path.GetFileNameWithoutExtension(_logFile);

    public bool HasExited => _process.HasExited;

    public static ChildProcess Start(string program, IEnumerable<string> arguments, string logFile, params (string, string)[] variables)
    {
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        foreach (var (name, value) in variables)
            start.Environment.TryAdd(name, value);
        try
        {
            return new(Process.Start(start)!, logFile);
        }
        catch (System.ComponentModel.Win32Exception missing)
        {
            throw new WorkloadException($"{program} cannot be started: {missing.Message}");
        }
    }

    public string LogTail() => string.Join('\n', File.ReadLines(_logFile).TakeLast(15));

    /// <summary>Waits until it ends by itself; cancelling kills it.</summary>
    public async Task FinishAsync(CancellationToken cancel)
    {
        try
        {
            await _process.WaitForExitAsync(cancel);
        }
        finally
        {
            await KillAsync();
        }
    }

    /// <summary>Its data is thrown away, so there is nothing to wait for.</summary>
    public async Task KillAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync(CancellationToken.None);
        await _copying;
        _process.Dispose();
    }

    private static async Task CopyAsync(StreamReader from, TextWriter to)
    {
        while (await from.ReadLineAsync() is { } line)
            await to.WriteLineAsync(line);
    }
}
