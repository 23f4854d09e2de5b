using System.Globalization;
using System.Text.RegularExpressions;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Flags;
using Ballast.Kubelet.CpuManager;
using Ballast.Kubelet.Eviction;
using Ballast.Kubelet.Pods;
using k8s.Models;

namespace Ballast.Kubelet.Configuration;

/// <summary>Upstream's flags and fields for <see cref="ResourceOptions"/>.</summary>
internal sealed partial class ResourceFlags(Settings settings)
{
    private static readonly ResourceOptions Defaults = new();

    private readonly Setting<IReadOnlyDictionary<string, string>> _system = settings.Map(
        "system-reserved",
        "systemReserved",
        "Resources reserved for the operating system: cpu=200m,memory=500Mi."
    );
    private readonly Setting<IReadOnlyDictionary<string, string>> _kube = settings.Map(
        "kube-reserved",
        "kubeReserved",
        "Resources reserved for the kubelet and the runtime."
    );
    private readonly Setting<string> _cpus = settings.String(
        "reserved-cpus",
        "reservedSystemCPUs",
        "",
        "The CPUs to reserve, in place of the CPU of those two: 0-1,4."
    );
    private readonly Setting<IReadOnlyList<string>> _hard = settings.List(
        "eviction-hard",
        "evictionHard",
        "When to evict pods, in place of all defaults: memory.available<100Mi,nodefs.available<10%.",
        ThresholdsAsFlag
    );
    private readonly Setting<bool> _mergeDefaults = settings.Bool(null, "mergeDefaultEvictionSettings", false);
    private readonly Setting<IReadOnlyList<string>> _soft = settings.List(
        "eviction-soft",
        "evictionSoft",
        "When to evict pods if it lasts for a grace period: memory.available<1Gi.",
        ThresholdsAsFlag
    );
    private readonly Setting<IReadOnlyDictionary<string, string>> _softGrace = settings.Map(
        "eviction-soft-grace-period",
        "evictionSoftGracePeriod",
        "That period, for each signal: memory.available=1m30s."
    );
    private readonly Setting<int> _podGrace = settings.Int(
        "eviction-max-pod-grace-period",
        "evictionMaxPodGracePeriod",
        0,
        "The most seconds that a pod gets to end in a soft eviction; negative for its own grace period."
    );
    private readonly Setting<TimeSpan> _transition = settings.Duration(
        "eviction-pressure-transition-period",
        "evictionPressureTransitionPeriod",
        Defaults.PressureTransitionPeriod,
        "How long a pressure condition outlasts the pressure."
    );
    private readonly Setting<bool> _storageLimits = settings.Bool(
        "local-storage-capacity-isolation",
        "localStorageCapacityIsolation",
        true,
        "Evict pods that exceed their limits of ephemeral storage."
    );
    private readonly Setting<int> _pids = settings.Int(
        "pod-max-pids",
        "podPidsLimit",
        -1,
        "The most processes and threads of a pod; -1 for no limit."
    );
    private readonly Setting<int> _high = settings.Int(
        "image-gc-high-threshold",
        "imageGCHighThresholdPercent",
        Defaults.ImageGCHighPercent,
        "The disk usage, in percent, at which unused images are removed; 100 for never."
    );
    private readonly Setting<int> _low = settings.Int(
        "image-gc-low-threshold",
        "imageGCLowThresholdPercent",
        Defaults.ImageGCLowPercent,
        "The disk usage, in percent, at which that stops."
    );
    private readonly Setting<TimeSpan> _minimumAge = settings.Duration(
        "minimum-image-ttl-duration",
        "imageMinimumGCAge",
        Defaults.ImageMinimumAge,
        "How long an image is kept at least."
    );
    private readonly Setting<TimeSpan> _maximumAge = settings.Duration(null, "imageMaximumGCAge", TimeSpan.Zero);
    private readonly Setting<IReadOnlyList<string>> _sysctls = settings.List(
        "allowed-unsafe-sysctls",
        "allowedUnsafeSysctls",
        "Further sysctls that pods may set: net.core.somaxconn,kernel.msg*."
    );
    private readonly Setting<TimeSpan> _shutdown = settings.Duration(
        null,
        "shutdownGracePeriod",
        Defaults.ShutdownGracePeriod,
        zeroIsUnset: false
    );
    private readonly Setting<TimeSpan> _shutdownCritical = settings.Duration(
        null,
        "shutdownGracePeriodCriticalPods",
        TimeSpan.Zero,
        zeroIsUnset: false
    );

    private readonly Setting<IReadOnlyList<string>> _shutdownGroups = settings.List(
        null,
        "shutdownGracePeriodByPodPriority",
        read: groups =>
            groups.Items().Select(group => $"{group["priority"].Number() ?? 0}={group["shutdownGracePeriodSeconds"].Number() ?? 0}")
    );

    public int[] ReservedCpus => field ??= _cpus.Parse(CpuSet.Parse) ?? [];

    public ResourceOptions Read()
    {
        if (_low.Value < 0 || _low.Value >= _high.Value || _high.Value > 100)
            (_low.IsSet ? _low : _high).Refuse("the low threshold for images must be below the high one, and both from 0 to 100");
        var critical = _shutdownCritical.Demand(
            period => period >= TimeSpan.Zero && period <= _shutdown.Value,
            "must be from 0s to shutdownGracePeriod"
        );
        return new()
        {
            Reserved = Reserved(),
            EvictionHard = Hard(),
            EvictionSoft = _soft.Parse(all => all.Select(Soft).ToList()) ?? [],
            EvictionMaxPodGracePeriod = TimeSpan.FromSeconds(_podGrace.Value),
            PressureTransitionPeriod = _transition.Value,
            EnforcesStorageLimits = _storageLimits.Value,
            PodPidsLimit = _pids.Value > 0 ? _pids.Value : null,
            ImageGCHighPercent = _high.Value,
            ImageGCLowPercent = _low.Value,
            ImageMinimumAge = _minimumAge.Value,
            ImageMaximumAge = _maximumAge.IsSet
                ? _maximumAge.Demand(age => age > _minimumAge.Value, "must be above imageMinimumGCAge")
                : null,
            AllowedUnsafeSysctls = _sysctls.Value,
            ShutdownGracePeriodByPodPriority = ShutdownGroups(),
            ShutdownGracePeriod = _shutdown.Value,
            ShutdownGracePeriodCriticalPods = _shutdownCritical.IsSet ? critical : _shutdown.Value / 3,
        };
    }

    /// <exception cref="FormatException">It is not a quantity.</exception>
    public static long Amount(string resource, string text) =>
        Quantity().IsMatch(text)
            ? PodResources.Amount(new Dictionary<string, ResourceQuantity> { [resource] = new(text) }, resource) ?? 0
            : throw new FormatException($"\"{text}\" is not a quantity like 500Mi");

    private static IEnumerable<string> ThresholdsAsFlag(ConfigurationField field) =>
        field.Entries().Select(t => $"{t.Key}<{t.Value.Text()}");

    private List<ShutdownGroup> ShutdownGroups()
    {
        List<ShutdownGroup> groups =
        [
            .. from text in _shutdownGroups.Value
            let numbers = Array.ConvertAll(text.Split('='), number => int.Parse(number, CultureInfo.InvariantCulture))
            orderby numbers[0]
            select new ShutdownGroup(numbers[0], TimeSpan.FromSeconds(numbers[1])),
        ];
        if (groups.Exists(group => group.GracePeriod < TimeSpan.Zero))
            _shutdownGroups.Refuse("must have no negative shutdownGracePeriodSeconds");
        if (groups is not [] && new[] { _shutdown, _shutdownCritical }.Any(period => period.IsSet && period.Value > TimeSpan.Zero))
            _shutdownGroups.Refuse("cannot be combined with shutdownGracePeriod or shutdownGracePeriodCriticalPods");
        return groups;
    }

    private List<Threshold> Hard()
    {
        var own = _hard.Parse(all => all.Select(Threshold.Parse).ToList()) ?? [];
        return _hard.IsSet && !_mergeDefaults.Value ? own : [.. own.UnionBy(Defaults.EvictionHard, threshold => threshold.Signal)];
    }

    private Threshold Soft(string text)
    {
        var threshold = Threshold.Parse(text);
        return GoDuration.TryParse(_softGrace.Value.GetValueOrDefault(threshold.Signal, ""), out var period) && period >= TimeSpan.Zero
            ? threshold with
            {
                GracePeriod = period,
            }
            : throw new FormatException($"{text} needs a duration, like --eviction-soft-grace-period={threshold.Signal}=1m30s");
    }

    private Dictionary<string, long> Reserved()
    {
        var reserved = new[] { _system, _kube }
            .SelectMany(setting => setting.Parse(all => all.Select(Reservation).ToList()) ?? [])
            .GroupBy(r => r.Resource, r => r.Amount)
            .ToDictionary(g => g.Key, g => g.Sum());
        if (_cpus.Value.Length > 0)
            reserved[PodResources.Cpu] = 1000L * ReservedCpus.Length;
        return reserved;
    }

    private static (string Resource, long Amount) Reservation(KeyValuePair<string, string> entry) =>
        entry.Key is PodResources.Cpu or PodResources.Memory or PodResources.Storage or ResourceOptions.Pids
            ? (entry.Key, Amount(entry.Key, entry.Value))
            : throw new FormatException($"\"{entry.Key}\" cannot be reserved; choose cpu, memory, ephemeral-storage or pid");

    [GeneratedRegex(@"^([0-9]{1,18}(\.[0-9]{1,9})?|\.[0-9]{1,9})([KMGT]i|[mkMGT]|[eE][0-9]{1,2})?$", RegexOptions.ExplicitCapture)]
    private static partial Regex Quantity();
}
