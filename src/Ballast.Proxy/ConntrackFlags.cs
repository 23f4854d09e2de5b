using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Flags;
using Ballast.Proxy.Kernel;

namespace Ballast.Proxy;

/// <summary>Upstream's <c>--conntrack-*</c>. Zero leaves a setting of the kernel as it is.</summary>
internal sealed class ConntrackFlags(FlagSet flags)
{
    /// <summary>Or the table would take too much memory on a machine with hundreds of cores.</summary>
    private const int MostByCores = 1 << 20;

    private readonly Flag<int> _perCore = flags.Int(
        "conntrack-max-per-core",
        32768,
        "Connections to track per core, up to 1048576 in all; 0 leaves the limit alone."
    );
    private readonly Flag<int> _min = flags.Int("conntrack-min", 131072, "Connections to track, however few cores there are.");
    private readonly Flag<bool> _liberal = flags.Bool("conntrack-tcp-be-liberal", false, "Accept TCP packets outside the window.");
    private readonly Flag<TimeSpan> _established = Timeout(flags, "tcp-timeout-established", 24, "an idle TCP connection");
    private readonly Flag<TimeSpan> _closeWait = Timeout(flags, "tcp-timeout-close-wait", 1, "a half-closed TCP connection");
    private readonly Flag<TimeSpan> _udp = Timeout(flags, "udp-timeout", 0, "an unanswered UDP flow");
    private readonly Flag<TimeSpan> _udpStream = Timeout(flags, "udp-timeout-stream", 0, "an answered UDP flow");
    private KubeProxyConfiguration.ConntrackFields? _file;

    public void DefaultTo(KubeProxyConfiguration.ConntrackFields file)
    {
        _file = file;
        _perCore.DefaultTo(file.MaxPerCore ?? _perCore.Value);
        _min.DefaultTo(file.Min ?? _min.Value);
        _liberal.DefaultTo(file.TcpBeLiberal);
        _established.DefaultTo(file.TcpEstablishedTimeout ?? _established.Value);
        _closeWait.DefaultTo(file.TcpCloseWaitTimeout ?? _closeWait.Value);
        _udp.DefaultTo(file.UdpTimeout);
        _udpStream.DefaultTo(file.UdpStreamTimeout);
    }

    /// <inheritdoc cref="ProxyOptions.Conntrack"/>
    /// <exception cref="UsageException">A value is negative.</exception>
    public Dictionary<string, long> Sysctls()
    {
        var perCore = Checked(_perCore.Name, _perCore.Value);
        var min = Checked(_min.Name, _min.Value);
        var all = new Dictionary<string, long>
        {
            [KernelSettings.ConntrackMax] = perCore == 0 ? 0 : Math.Max(Math.Min(perCore * Environment.ProcessorCount, MostByCores), min),
            ["nf_conntrack_tcp_be_liberal"] = _liberal.Value ? 1 : 0,
        };
        foreach (var flag in new[] { _established, _closeWait, _udp, _udpStream })
            all[SysctlOf(flag)] = Checked(flag.Name, (long)flag.Value.TotalSeconds);
        return all.Where(setting => setting.Value > 0).ToDictionary();
    }

    /// <inheritdoc cref="ProxyOptions.NamedConntrack"/>
    public IEnumerable<string> Named() => Sysctls().Keys.Except(Defaults());

    private IEnumerable<string> Defaults()
    {
        if (!_perCore.IsSet && !_min.IsSet && (_file?.MaxPerCore ?? _file?.Min) is null)
            yield return KernelSettings.ConntrackMax;
        if (!_established.IsSet && _file?.TcpEstablishedTimeout is null)
            yield return SysctlOf(_established);
        if (!_closeWait.IsSet && _file?.TcpCloseWaitTimeout is null)
            yield return SysctlOf(_closeWait);
    }

    private static string SysctlOf(Flag<TimeSpan> flag) => "nf_" + flag.Name.Replace('-', '_');

    private static long Checked(string flag, long value) =>
        value >= 0 ? value : throw new UsageException($"--{flag}: must not be negative");

    private static Flag<TimeSpan> Timeout(FlagSet flags, string name, int hours, string what) =>
        flags.Duration($"conntrack-{name}", TimeSpan.FromHours(hours), $"How long {what} is tracked; 0 leaves that alone.");
}
