using System.Net.Sockets;
using Ballast.ComponentBase.Processes;
using Ballast.Testing;

namespace Ballast.Proxy.Tests.Fixtures;

public sealed class NetworkNamespaceTests
{
    private const string IsAlone = "NETWORK_NAMESPACE_TEST_IS_ALONE";

    [Fact]
    public async Task The_first_socket_and_the_first_timer_of_a_process_leave_no_thread_in_a_namespace()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "This needs root.");
        if (Environment.GetEnvironmentVariable(IsAlone) is null)
        {
            await RunInNewProcessAsync();
            return;
        }
        using var space = new NetworkNamespace("first");

        using var socket = space.Socket(SocketType.Stream);
        await space.Inside(() => Task.Delay(1, TestContext.Current.CancellationToken));

        // The threads that have visited it may need a moment to end.
        await Eventually.TrueAsync(() => !HasThreads(space), "a namespace without threads");
    }

    private static async Task RunInNewProcessAsync()
    {
        var type = typeof(NetworkNamespaceTests);
        var alone = new ProcessSpec("dotnet", type.Assembly.Location, "-noColor", "-class", type.FullName!)
        {
            Environment = variables => variables[IsAlone] = "1",
        };

        var result = await alone.RunAsync(TestContext.Current.CancellationToken);

        Assert.True(result.ExitCode == 0, result.Output);
        Assert.Contains("Total: 1,", result.Output, StringComparison.Ordinal);
    }

    private static bool HasThreads(NetworkNamespace space)
    {
        var identity = new FileInfo(space.Path).LinkTarget;
        return Directory.GetDirectories("/proc/self/task").Any(thread => new FileInfo($"{thread}/ns/net").LinkTarget == identity);
    }
}
