using System.Net;
using Ballast.ComponentBase.Processes;

namespace Ballast.Admin.Hosts;

/// <summary>A host that can be reached: this machine, a host of <c>up</c>, or a machine over SSH. Everything is done as root.</summary>
public interface IHost
{
    string Name { get; }

    /// <summary>Where its files are, as a program on the host sees them.</summary>
    HostPaths Paths { get; }

    Task<IReadOnlyList<IPAddress>> AddressesAsync(CancellationToken cancel);

    /// <returns>Null if there is no such file.</returns>
    Task<byte[]?> ReadFileAsync(string path, CancellationToken cancel);

    /// <summary>Makes missing folders, and replaces the file in one step.</summary>
    Task WriteFileAsync(string path, Stream content, UnixFileMode mode, CancellationToken cancel);

    /// <summary>A file that is not there is no error.</summary>
    Task DeleteFileAsync(string path, CancellationToken cancel);

    /// <summary>Runs a program to its end, whatever its exit code.</summary>
    /// <exception cref="ProcessException">It could not be started, or timed out.</exception>
    Task<ProcessResult> RunAsync(ProcessSpec program, CancellationToken cancel);

    /// <summary>Starts the daemons that are not running. They start the rest.</summary>
    Task StartServicesAsync(CancellationToken cancel);

    /// <summary>Stops every process of Ballast's. Frozen ones are killed, and not resumed first.</summary>
    Task StopServicesAsync(CancellationToken cancel);
}
