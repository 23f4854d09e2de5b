namespace Ballast.ComponentBase.Linux;

/// <summary>A machine's resolv.conf, as it holds for pods.</summary>
public static class ResolvConf
{
    /// <summary>Where systemd-resolved lists the servers that it asks.</summary>
    public const string SystemdFile = "/run/systemd/resolve/resolv.conf";

    /// <summary>
    /// The words of each line. A file that names the stub of systemd-resolved gives way to <paramref name="systemdFile"/>: the stub
    /// answers from the machine's /etc/hosts, keeps some names from the site's servers, and cannot be reached from a pod.
    /// </summary>
    /// <exception cref="IOException">It cannot be read.</exception>
    public static string[][] Read(string file, string systemdFile = SystemdFile) =>
        Lines(file) is var lines && lines.Any(words => words is ["nameserver", "127.0.0.53", ..]) && File.Exists(systemdFile)
            ? Lines(systemdFile)
            : lines;

    private static string[][] Lines(string file) =>
        [.. File.ReadLines(file).Select(line => line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries))];
}
