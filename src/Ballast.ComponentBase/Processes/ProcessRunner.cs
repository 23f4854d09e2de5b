using System.ComponentModel;
using System.Diagnostics;
using Ballast.ComponentBase.Waiting;

namespace Ballast.ComponentBase.Processes;

/// <summary>The one way to run another program.</summary>
public static class ProcessRunner
{
    /// <summary>A killed process that waits for a dead disk never ends.</summary>
    private static readonly TimeSpan KillTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Runs a program to its end, whatever its exit code. If it times out or is cancelled, it is killed first.</summary>
    /// <exception cref="ProcessException">It could not be started, or timed out.</exception>
    public static async Task<ProcessResult> RunAsync(this ProcessSpec spec, CancellationToken cancel)
    {
        using var process = spec.Start();
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        deadline.CancelAfter(spec.Timeout);
        try
        {
            var output = spec.CapturesOutput ? process.StandardOutput.ReadToEndAsync(deadline.Token) : Task.FromResult("");
            var error = process.StartInfo.RedirectStandardError
                ? process.StandardError.ReadToEndAsync(deadline.Token)
                : Task.FromResult("");
            if (!spec.IsInteractive)
                await FeedAsync(process.StandardInput, spec.Input, deadline.Token);
            await process.WaitForExitAsync(deadline.Token);
            return new(process.ExitCode, await output, await error);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync(CancellationToken.None).EndsWithinAsync(KillTimeout, TimeProvider.System);
            cancel.ThrowIfCancellationRequested();
            throw new ProcessException($"{spec.Program} did not finish within {spec.Timeout.TotalSeconds:0.###} s", timedOut: true);
        }
    }

    /// <summary>As <see cref="RunAsync"/>, for a step that must not be interrupted.</summary>
    public static ProcessResult Run(this ProcessSpec spec) => spec.RunAsync(CancellationToken.None).GetAwaiter().GetResult();

    /// <summary>Starts a program that the caller ends. Its standard input stays open until then, or until this process dies.</summary>
    /// <exception cref="ProcessException">It could not be started.</exception>
    public static Process Start(this ProcessSpec spec)
    {
        var start = new ProcessStartInfo(Locate(spec.Program), spec.Arguments)
        {
            RedirectStandardInput = !spec.IsInteractive,
            RedirectStandardOutput = spec.CapturesOutput,
            RedirectStandardError = spec.CapturesOutput && !spec.IsInteractive,
            WorkingDirectory = spec.WorkingDirectory,
        };
        if (start.RedirectStandardError)
            start.Environment["LC_ALL"] = "C"; // What is read must not be translated.
        spec.Environment?.Invoke(start.Environment);
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception failure)
        {
            throw new ProcessException($"{spec.Program} cannot be run: {new Win32Exception(failure.NativeErrorCode).Message}");
        }
    }

    /// <summary>.NET would look in the current folder first, where anybody may have left a file of that name.</summary>
    private static string Locate(string program) =>
        program.Contains('/', StringComparison.Ordinal)
            ? program
            : InstalledPrograms.Find(program, InstalledPrograms.OnPath)
                ?? throw new ProcessException($"{program} cannot be run: No such file or directory");

    private static async Task FeedAsync(StreamWriter input, string text, CancellationToken cancel)
    {
        await using var pipe = input.BaseStream;
        try
        {
            await pipe.WriteAsync(input.Encoding.GetBytes(text), cancel);
        }
        catch (IOException)
        {
            // It has ended without reading all. Its exit code says whether that is a failure.
        }
    }
}
