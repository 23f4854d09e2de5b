using Ballast.ApiMachinery.Quantities;
using k8s.Models;

namespace Ballast.Scheduler.Framework;

/// <summary>Amounts of what a node has and pods take: thousandths of a CPU, bytes, and counts of extended resources.</summary>
public sealed class Resources
{
    public const string Cpu = "cpu",
        MemoryName = "memory",
        EphemeralStorageName = "ephemeral-storage",
        Pods = "pods";

    /// <summary>The most of anything that a node has or a pod takes (4 PiB), so that sums and scores do not overflow.</summary>
    private const long Most = 1L << 52;

    public long MilliCpu { get; set; }

    public long Memory { get; set; }

    public long EphemeralStorage { get; set; }

    /// <summary>Extended resources and huge pages; null if there are none, as on most pods.</summary>
    public Dictionary<string, long>? Scalars { get; private set; }

    public static Resources From(IDictionary<string, ResourceQuantity>? list)
    {
        var resources = new Resources();
        foreach (var (name, quantity) in list ?? new Dictionary<string, ResourceQuantity>())
            resources[name] = Amount(name, quantity);
        return resources;
    }

    /// <summary>The amount in this type's units.</summary>
    public static long Amount(string name, ResourceQuantity quantity)
    {
        try
        {
            // Many times cheaper than going through its text.
            return (long)Math.Min(Math.Ceiling(quantity.ToDecimal() * (name == Cpu ? 1000 : 1)), Most);
        }
        catch (OverflowException)
        {
            var parsed = Quantity.Parse(quantity.ToString());
            return Math.Min(name == Cpu ? parsed.MilliValue : parsed.Value, Most);
        }
    }

    /// <summary>By the resource's name; what a node counts in <c>pods</c> is not kept here.</summary>
    public long this[string name]
    {
        get =>
            name switch
            {
                Cpu => MilliCpu,
                MemoryName => Memory,
                EphemeralStorageName => EphemeralStorage,
                _ => Scalars?.GetValueOrDefault(name) ?? 0,
            };
        set
        {
            switch (name)
            {
                case Cpu:
                    MilliCpu = value;
                    break;
                case MemoryName:
                    Memory = value;
                    break;
                case EphemeralStorageName:
                    EphemeralStorage = value;
                    break;
                case Pods:
                    break;
                default:
                    (Scalars ??= [])[name] = value;
                    break;
            }
        }
    }

    /// <summary>The names of the resources that are present.</summary>
    public IEnumerable<string> Names
    {
        get
        {
            if (MilliCpu != 0)
                yield return Cpu;
            if (Memory != 0)
                yield return MemoryName;
            if (EphemeralStorage != 0)
                yield return EphemeralStorageName;
            foreach (var (name, amount) in Scalars ?? [])
                if (amount != 0)
                    yield return name;
        }
    }

    /// <summary>Whether a resource is an extended resource: neither native nor huge pages.</summary>
    public static bool IsExtended(string name) =>
        name.Contains('/', StringComparison.Ordinal)
        && !name.Contains("kubernetes.io/", StringComparison.Ordinal)
        && !name.StartsWith("requests.", StringComparison.Ordinal);

    public bool IsZero => MilliCpu == 0 && Memory == 0 && EphemeralStorage == 0 && Scalars is null or { Count: 0 };

    public void Add(Resources other, int sign = 1)
    {
        MilliCpu += sign * other.MilliCpu;
        Memory += sign * other.Memory;
        EphemeralStorage += sign * other.EphemeralStorage;
        if (other.Scalars is null)
            return;
        foreach (var (name, amount) in other.Scalars)
            this[name] += sign * amount;
    }

    /// <summary>Adds a part of a pod's requests. However many parts there are, the sum stays in range.</summary>
    public void Include(Resources part)
    {
        Add(part);
        foreach (var name in part.Names)
            this[name] = Math.Min(this[name], Most);
    }

    /// <summary>Raises each amount to at least <paramref name="other"/>'s.</summary>
    public void RaiseTo(Resources other)
    {
        MilliCpu = Math.Max(MilliCpu, other.MilliCpu);
        Memory = Math.Max(Memory, other.Memory);
        EphemeralStorage = Math.Max(EphemeralStorage, other.EphemeralStorage);
        if (other.Scalars is null)
            return;
        foreach (var (name, amount) in other.Scalars)
            this[name] = Math.Max(this[name], amount);
    }

    public Resources Clone()
    {
        var copy = (Resources)MemberwiseClone();
        if (Scalars is not null)
            copy.Scalars = new(Scalars);
        return copy;
    }
}
