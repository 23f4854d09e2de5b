using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;
using Ballast.Proxy.Kernel;
using Microsoft.Win32.SafeHandles;

namespace Ballast.Proxy.Tests.Fixtures;

/// <summary>A network namespace without a name, so it ends with this process. It can serve, and ask those that do.</summary>
internal sealed partial class NetworkNamespace(string name) : IDisposable
{
    public const string Refused = "refused";
    public const string Silence = "silence";
    private const int CLONE_NEWNET = 0x40000000;

    private readonly List<Socket> _servers = [];
    private readonly SafeFileHandle _handle = OnOwnThread(() => Unshare(CLONE_NEWNET), () => File.OpenHandle("/proc/thread-self/ns/net"));

    /// <summary>Makes .NET start its threads for sockets and timers now, outside all namespaces.</summary>
    /// <remarks>
    /// It starts each at its first use, and a new thread is in the namespace of its parent. Those two also start workers of the thread
    /// pool, so any test could end up in the namespace of another.
    /// </remarks>
    static NetworkNamespace()
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        using var timer = new Timer(_ => { }, state: null, TimeSpan.FromMinutes(1), Timeout.InfiniteTimeSpan);
    }

    public string Name => name;

    public string Path => $"/proc/{Environment.ProcessId}/fd/{_handle.DangerousGetHandle()}";

    public NetworkTools Tools =>
        new("nsenter", $"--net={Path}")
        {
            Enter = work =>
                Inside(() =>
                {
                    work();
                    return true;
                }),
        };

    public Task<string> RunAsync(params string[] command) => Tools.RunAsync(command, CancellationToken.None);

    public Task IpAsync(params string[] commands) => Tools.RunScriptAsync(["ip", "-batch"], commands, CancellationToken.None);

    public void Set(string value, params string[] settings) =>
        Inside(() =>
        {
            foreach (var setting in settings)
                File.WriteAllText($"/proc/sys/net/{setting}", value);
            return true;
        });

    public string Get(string setting) => Inside(() => File.ReadAllText($"/proc/sys/net/{setting}").Trim());

    public Socket Socket(SocketType type) => Inside(() => new Socket(type, ProtocolType.Unspecified));

    /// <summary>Answers TCP and UDP on this port with "NAME sees CLIENT".</summary>
    public void Serve(int port)
    {
        var (tcp, udp) = Listen(port);
        _ = RepeatAsync(async () =>
        {
            using var connection = await tcp.AcceptAsync();
            await connection.SendAsync(Greeting(connection.RemoteEndPoint!));
        });
        _ = RepeatAsync(async () =>
        {
            var client = (await udp.ReceiveFromAsync(new byte[1], udp.LocalEndPoint!)).RemoteEndPoint;
            await udp.SendToAsync(Greeting(client), client);
        });
    }

    /// <summary>Sends back what it gets on this port, over TCP and UDP.</summary>
    public void Echo(int port)
    {
        var (tcp, udp) = Listen(port);
        var datagram = new byte[ushort.MaxValue];
        _ = RepeatAsync(async () =>
        {
            _ = EchoAsync(await tcp.AcceptAsync());
        });
        _ = RepeatAsync(async () =>
        {
            var received = await udp.ReceiveFromAsync(datagram, udp.LocalEndPoint!);
            await udp.SendToAsync(datagram.AsMemory(0, received.ReceivedBytes), received.RemoteEndPoint);
        });

        static async Task EchoAsync(Socket connection)
        {
            connection.NoDelay = true;
            await using var stream = new NetworkStream(connection, ownsSocket: true);
            await stream.CopyToAsync(stream).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>The greeting over a new TCP connection, <see cref="Refused"/> or <see cref="Silence"/>.</summary>
    public async Task<string> AskAsync(string target, double seconds = 20)
    {
        using var socket = Socket(SocketType.Stream);
        return await AskAsync(socket, target, seconds);
    }

    public static async Task<string> AskAsync(Socket socket, string target, double seconds)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(seconds));
        try
        {
            if (socket.SocketType == SocketType.Stream)
                await socket.ConnectAsync(IPEndPoint.Parse(target), deadline.Token);
            else
                await socket.SendToAsync(new byte[1], IPEndPoint.Parse(target), deadline.Token);
            var buffer = new byte[100];
            return Encoding.ASCII.GetString(buffer, 0, await socket.ReceiveAsync(buffer, deadline.Token));
        }
        catch (Exception failure) when (failure is SocketException or OperationCanceledException)
        {
            return failure is SocketException { SocketErrorCode: SocketError.ConnectionRefused } ? Refused : Silence;
        }
    }

    /// <summary>Waits until the answer begins like this.</summary>
    public Task GetsAsync(string target, string answer) =>
        Testing.Eventually.TrueAsync(
            async () => (await AskAsync(target, 0.3)).StartsWith(answer, StringComparison.Ordinal),
            $"\"{answer}\" for {name} from {target}"
        );

    /// <summary>Who answers 40 connections: "a b".</summary>
    public async Task<string> ServersAsync(string target, double seconds = 20)
    {
        var servers = new SortedSet<string>(StringComparer.Ordinal);
        for (var i = 0; i < 40 && !servers.Contains(Silence); i++)
            servers.Add((await AskAsync(target, seconds)).Split(' ')[0]);
        return string.Join(' ', servers);
    }

    public void Dispose()
    {
        _servers.ForEach(server => server.Dispose());
        _handle.Dispose();
    }

    private (Socket Tcp, Socket Udp) Listen(int port)
    {
        var (tcp, udp) = (Socket(SocketType.Stream), Socket(SocketType.Dgram));
        var any = new IPEndPoint(IPAddress.IPv6Any, port);
        _servers.AddRange(tcp, udp);
        tcp.Bind(any);
        tcp.Listen();
        udp.Bind(any);
        return (tcp, udp);
    }

    private byte[] Greeting(EndPoint client) =>
        Encoding.ASCII.GetBytes($"{name} sees {Parsed.Address(((IPEndPoint)client).Address.ToString())}");

    private async Task RepeatAsync(Func<Task> serve)
    {
        // A client that has given up is no reason to stop.
        while (!_handle.IsClosed)
            await serve().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
    }

    /// <summary>The work must give nothing to the thread pool, because a worker that started for it would stay in the namespace.</summary>
    public T Inside<T>(Func<T> work) => OnOwnThread(() => SetNamespace(_handle, CLONE_NEWNET), work);

    /// <summary>The namespace is a property of a thread. This one ends afterwards.</summary>
    private static T OnOwnThread<T>(Func<int> enter, Func<T> work) =>
        Task
            .Factory.StartNew(
                () => enter() == 0 ? work() : throw new Win32Exception(),
                CancellationToken.None,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            )
            .GetAwaiter()
            .GetResult();

    [LibraryImport("libc", EntryPoint = "unshare", SetLastError = true)]
    private static partial int Unshare(int flags);

    [LibraryImport("libc", EntryPoint = "setns", SetLastError = true)]
    private static partial int SetNamespace(SafeFileHandle handle, int type);
}
