using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Ballast.ComponentBase.Linux;

namespace Ballast.Kubelet.Runtimes.Processes;

/// <summary>
/// Holds the sockets that a static pod asks for in <see cref="SocketActivation.ListenVariable"/>, from one of its processes to the next.
/// They belong to the pod's name, because a changed manifest has another uid. Safe for concurrent use.
/// </summary>
internal sealed class ListenSockets(TimeProvider time, ILogger logger) : IDisposable
{
    /// <summary>How long the sockets of a pod that was removed wait for its successor.</summary>
    public static readonly TimeSpan Linger = TimeSpan.FromSeconds(30);

    private const int Count = 2;

    private readonly Lock _lock = new(); // Guards the field below, and what is in it.
    private readonly Dictionary<string, Held> _byOwner = [];

    /// <summary>The descriptors for a process that is about to start; none if it asks for none, or the address is taken.</summary>
    public IReadOnlyList<int> For(PodSandboxConfig pod, ContainerConfig container)
    {
        var owner = OwnerOf(pod, container);
        var address = container.Environment.GetValueOrDefault(SocketActivation.ListenVariable);
        lock (_lock)
        {
            if (_byOwner.TryGetValue(owner, out var held) && held.Address != address)
                Close(owner);
            if (!_byOwner.TryGetValue(owner, out held) && address is not null && Bind(address) is { } sockets)
                _byOwner[owner] = held = new(address, sockets);
            held?.KeepFor(pod.Uid);
            return [.. (held?.Sockets ?? []).Select(socket => (int)socket.Handle)];
        }
    }

    /// <summary>Takes them back from a process that an earlier kubelet has started.</summary>
    public void Adopt(PodSandboxConfig pod, ContainerConfig container, HostProcess process)
    {
        if (!container.Environment.TryGetValue(SocketActivation.ListenVariable, out var address))
            return;
        if (!process.HasVariable(SocketActivation.CountVariable, $"{Count}"))
            return;
        var pidfd = Libc.PidfdOpen(process.Pid);
        int[] copies = [.. Enumerable.Range(SocketActivation.FirstDescriptor, Count).Select(n => Libc.PidfdGetDescriptor(pidfd, n))];
        var error = Marshal.GetLastPInvokeErrorMessage();
        _ = Libc.Close(pidfd);
        if (copies.Contains(-1))
        {
            Array.ForEach(copies, copy => _ = Libc.Close(copy));
            logger.LogWarning("The sockets of {Pod} will close with its process: pidfd_getfd: {Error}", pod.Name, error);
            return;
        }
        var held = new Held(address, [.. copies.Select(copy => new Socket(new SafeSocketHandle(copy, ownsHandle: true)))]);
        held.KeepFor(pod.Uid);
        lock (_lock)
        {
            Close(OwnerOf(pod, container));
            _byOwner[OwnerOf(pod, container)] = held;
        }
    }

    /// <summary>The pod is gone.</summary>
    public void Release(string podUid)
    {
        lock (_lock)
        {
            foreach (var (owner, held) in _byOwner.Where(entry => entry.Value.PodUid == podUid))
            {
                held.KeepFor(null);
                held.Expiry = time.CreateTimer(_ => Expire(owner), null, Linger, Timeout.InfiniteTimeSpan);
            }
        }
    }

    public void Dispose()
    {
        lock (_lock)
            _byOwner.Keys.ToList().ForEach(Close);
    }

    private static string OwnerOf(PodSandboxConfig pod, ContainerConfig container) => $"{pod.Namespace}/{pod.Name}/{container.Name}";

    private void Expire(string owner)
    {
        lock (_lock)
        {
            if (_byOwner.GetValueOrDefault(owner) is { PodUid: null })
                Close(owner);
        }
    }

    private void Close(string owner)
    {
        if (!_byOwner.Remove(owner, out var held))
            return;
        held.KeepFor(null);
        held.Sockets.ForEach(socket => socket.Dispose());
    }

    /// <summary>If it fails, the process tries by itself, and says what is wrong.</summary>
    private List<Socket>? Bind(string address)
    {
        List<Socket> sockets = [];
        try
        {
            foreach (var type in new[] { SocketType.Stream, SocketType.Dgram })
                sockets.Add(SocketActivation.Open(IPEndPoint.Parse(address), type, inherited: []));
            return sockets;
        }
        catch (Exception failure) when (failure is SocketException or FormatException)
        {
            sockets.ForEach(socket => socket.Dispose());
            logger.LogWarning("Cannot listen on {Address} for a static pod: {Error}", address, failure.Message);
            return null;
        }
    }

    private sealed class Held(string address, List<Socket> sockets)
    {
        public string Address => address;

        public List<Socket> Sockets => sockets;

        /// <summary>Null while they wait for a successor.</summary>
        public string? PodUid { get; private set; }

        public ITimer? Expiry { get; set; }

        public void KeepFor(string? podUid)
        {
            Expiry?.Dispose();
            PodUid = podUid;
            Expiry = null;
        }
    }
}
