using Ballast.Kubelet.CpuManager;

namespace Ballast.Kubelet.Configuration;

/// <summary>Upstream's flags and fields for the CPU manager.</summary>
internal sealed class CpuFlags(Settings settings)
{
    private const string WholeCores = "full-pcpus-only";
    private const string Strict = "strict-cpu-reservation";

    private readonly Setting<string> _policy = settings.String(
        "cpu-manager-policy",
        "cpuManagerPolicy",
        "none",
        "\"static\" gives whole CPUs to the containers of Guaranteed pods."
    );
    private readonly Setting<IReadOnlyDictionary<string, string>> _options = settings.Map(
        "cpu-manager-policy-options",
        "cpuManagerPolicyOptions",
        $"For that policy: {WholeCores}=true,{Strict}=true."
    );
    private readonly Setting<TimeSpan> _period = settings.Duration(
        "cpu-manager-reconcile-period",
        "cpuManagerReconcilePeriod",
        TimeSpan.FromSeconds(10),
        "How often that policy checks the CPUs of running containers."
    );

    /// <summary>Null for the policy <c>none</c>.</summary>
    /// <param name="listed">The CPUs of <c>reservedSystemCPUs</c>.</param>
    /// <param name="reserved">In thousandths of a core, however it was given.</param>
    public StaticCpuPolicy? Read(int[] listed, long reserved)
    {
        if (_policy.Demand(name => name is "" or "none" or "static", "must be none or static") != "static")
        {
            if (_options.Value.Count > 0)
                _options.Warn("has no effect without the policy static");
            return null;
        }
        foreach (var (name, value) in _options.Value)
        {
            if (!bool.TryParse(value, out var isOn))
                _options.Refuse($"{name} must be true or false");
            else if (isOn && name is not (WholeCores or Strict))
                _options.Refuse($"{name} is not supported: there are {WholeCores} and {Strict}");
        }
        var topology = CpuTopology.Read();
        var count = (int)Math.Min((reserved + 999) / 1000, topology.Ids.Count());
        if (count == 0)
            _policy.Refuse("static needs CPU for the system: set reservedSystemCPUs, or cpu in kubeReserved or systemReserved");
        if (listed.Except(topology.Ids).Any())
            _policy.Refuse($"static cannot reserve the CPUs {CpuSet.Format(listed)}: the machine has {CpuSet.Format(topology.Ids)}");
        return new(topology, listed.Length > 0 ? listed : topology.Take(topology.Ids, count))
        {
            WholeCoresOnly = IsOn(WholeCores),
            IsReservationStrict = IsOn(Strict),
            ReconcilePeriod = _period.OrDefault(period => period.TotalSeconds is >= 0.001 and <= 86_400, "is not from 1ms to 24h"),
        };
    }

    private bool IsOn(string option) => bool.TryParse(_options.Value.GetValueOrDefault(option), out var isOn) && isOn;
}
