using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Flags;
using Ballast.ComponentBase.VirtualAddresses.Elections;

namespace Ballast.ComponentBase.VirtualAddresses;

/// <summary>For how long the holder of a virtual address may be unresponsive, as while its virtual machine is paused.</summary>
public static class VipGracePeriod
{
    public const string Field = "virtualAddressGracePeriod";

    /// <summary>Its key in <c>kubeadm-config</c>, beside the ClusterConfiguration, which older builds can then still read.</summary>
    public const string Key = "VirtualAddressGracePeriod";

    public const string Expected = "must be a duration from 700ms to 40s";

    private const string FlagName = "vip-grace-period";

    public static readonly TimeSpan Default = TimeSpan.FromMilliseconds(ElectionClock.Timeout);

    /// <summary>Well within <see cref="RestartGrace.Period"/>.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(40);

    /// <returns>Gives the value once the flags are parsed, or throws a <see cref="UsageException"/>.</returns>
    public static Func<TimeSpan> Declare(FlagSet flags)
    {
        var flag = flags.Duration(
            FlagName,
            Default,
            "How long the holder of a virtual address may be unresponsive before another host takes it."
        );
        return () => IsValid(flag.Value) ? flag.Value : throw new UsageException($"--{FlagName} {Expected}", 2);
    }

    /// <summary>None for the default, so that an older build starts with them.</summary>
    public static string[] Arguments(TimeSpan? period) => period > Default ? [$"--{FlagName}={Format(period)}"] : [];

    public static bool IsIn(IEnumerable<string> command, TimeSpan? period) =>
        command.Where(word => word.StartsWith($"--{FlagName}=", StringComparison.Ordinal)).SequenceEqual(Arguments(period));

    public static string? Format(TimeSpan? period) => period is { } set ? GoDuration.Format(set) : null;

    /// <summary>Null if it is not valid.</summary>
    public static TimeSpan? Parse(string text) => GoDuration.TryParse(text, out var period) && IsValid(period) ? period : null;

    /// <summary>Null if the field says nothing. What is wrong is reported to its file.</summary>
    public static TimeSpan? Read(ConfigurationField field)
    {
        var period = field.Duration();
        if (period is { } set && !IsValid(set))
            field.Refuse(Expected);
        return period;
    }

    private static bool IsValid(TimeSpan period) => period >= Default && period <= Longest;
}
