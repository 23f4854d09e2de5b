using System.Net;
using System.Net.Sockets;
using Ballast.Client;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Logging;
using Ballast.ComponentBase.Serving;
using Ballast.ComponentBase.Waiting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.TestClusters.Hosting;

/// <summary>What the components of one cluster share: a folder, a CA, a clock and a log.</summary>
/// <remarks>
/// The clock runs, because with one that stands still every retry in the components would wait for the test. Metrics stay global to the
/// process: a load context for each cluster would compile all code again.
/// </remarks>
internal sealed class ClusterEnvironment : IDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(5);

    private readonly string _folder = Directory.CreateTempSubdirectory("ballast-test-cluster-").FullName;
    private readonly Lazy<WebhookEndpoint> _webhooks;
    private volatile Action<string>? _log;
    private volatile bool _isDisposed;
    private TestClusterException? _failure;

    public ClusterEnvironment(TestClusterOptions options)
    {
        Options = options;
        _log = options.Log;
        Context = new(_log is null ? NullLoggerFactory.Instance : KlogLoggerFactory.Create(options.Verbosity, Clock, Write), Clock);
        _webhooks = new(() =>
            new(
                options.WebhookPort > 0 ? options.WebhookPort : FreePort(),
                Authority.Server("webhooks", "localhost"),
                Authority.Own.Certificate,
                PathOf("webhooks")
            )
        );
    }

    public TestClusterOptions Options { get; }

    public MovableClock Clock { get; } = new();

    public ThrowawayAuthority Authority { get; } = new();

    public ComponentContext Context { get; }

    public WebhookEndpoint Webhooks
    {
        get
        {
            if (!_webhooks.IsValueCreated)
                ThrowIfDisposed();
            return _webhooks.Value;
        }
    }

    public static int FreePort()
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return ((IPEndPoint)socket.LocalEndPoint!).Port;
    }

    public string PathOf(string name)
    {
        ThrowIfDisposed();
        return Path.Combine(_folder, name);
    }

    public string WriteKubeconfig(string name, Uri server, PemPair user) =>
        InlineKubeconfig.Create(PathOf(name), server, Authority.Own.Certificate, user);

    /// <summary>Starts a component. If it fails, so does every wait from then on, and the cluster's disposal.</summary>
    public Component Start(string name, Func<CancellationToken, Task> run) => new(run, failure =>
        {
            Context.Logs.CreateLogger<TestCluster>().LogCritical(failure, "{Component} failed", name);
            Interlocked.CompareExchange(ref _failure, new($"{name} failed: {failure.Message}", failure), null);
        });

    public void ThrowIfDisposed() => ObjectDisposedException.ThrowIf(_isDisposed, typeof(TestCluster));

    public void ThrowIfFailed()
    {
        if (_failure is { } failure)
            throw failure;
    }

    /// <summary>Waits, by the system's clock, until <paramref name="problem"/> is null.</summary>
    public async Task WaitAsync(string what, Func<Task<string?>> problem, CancellationToken cancel)
    {
        var poll = new Poll(PollInterval, Options.Timeout, TimeProvider.System);
        while (await problem() is { } reason)
        {
            ThrowIfFailed();
            if (!await poll.NextAsync(cancel))
                throw new TestClusterException($"{what} is not ready {poll.Within}: {reason}");
        }
    }

    public void Dispose()
    {
        _isDisposed = true;
        _log = null;
        Clock.CancelTimers();
        Authority.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private void Write(string entry)
    {
        try
        {
            _log?.Invoke(entry);
        }
        catch (InvalidOperationException)
        {
            // xUnit's output takes nothing between tests, and a fixture's cluster lives on.
        }
    }
}
