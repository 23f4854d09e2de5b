using Ballast.ComponentBase.Processes;
using Ballast.Testing;

namespace Ballast.ComponentBase.Tests.Processes;

public sealed class ProcessRunnerTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Input_and_output_may_be_larger_than_a_pipe()
    {
        var text = new string('x', 1 << 20);
        Assert.Equal(new ProcessResult(0, text, ""), await new ProcessSpec("cat") { Input = text }.RunAsync(Cancel));
    }

    [Fact]
    public async Task A_failure_is_its_last_line_even_if_it_read_no_input()
    {
        var spec = new ProcessSpec("sh", "-c", "echo out; echo first >&2; echo last >&2; exit 3") { Input = new('x', 1 << 20) };
        var result = await spec.RunAsync(Cancel);
        Assert.Equal((3, "last"), (result.ExitCode, result.Failure));
    }

    [Fact]
    public async Task A_missing_program_is_named()
    {
        var missing = await Assert.ThrowsAsync<ProcessException>(() => new ProcessSpec("no-such-program").RunAsync(Cancel));
        Assert.Equal("no-such-program cannot be run: No such file or directory", missing.Message);
    }

    [Fact]
    public async Task A_program_in_the_current_folder_is_not_run_by_its_bare_name()
    {
        var name = Path.GetRandomFileName();
        File.CreateSymbolicLink(name, "/bin/true");
        try
        {
            await Assert.ThrowsAsync<ProcessException>(() => new ProcessSpec(name).RunAsync(Cancel));
        }
        finally
        {
            File.Delete(name);
        }
    }

    [Fact]
    public async Task One_that_hangs_times_out()
    {
        var spec = new ProcessSpec("sleep", "600") { Timeout = TimeSpan.FromMilliseconds(100) };
        Assert.True((await Assert.ThrowsAsync<ProcessException>(() => spec.RunAsync(Cancel))).TimedOut);
    }

    [Fact]
    public async Task Cancelling_kills_its_children_too()
    {
        var file = Path.GetTempFileName();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        var run = new ProcessSpec("sh", "-c", "sleep 600 & echo $! >\"$0\"; wait", file).RunAsync(stop.Token);
        await Eventually.TrueAsync(() => File.ReadAllText(file).EndsWith('\n'));
        var child = File.ReadAllText(file).Trim();
        File.Delete(file);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => run);
        await Eventually.TrueAsync(() => !File.Exists($"/proc/{child}/fd/1"));
    }
}
