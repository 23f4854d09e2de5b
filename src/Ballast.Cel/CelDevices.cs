using Ballast.Cel.Libraries;
using Ballast.Cel.Values;

namespace Ballast.Cel;

/// <summary>The language of device selectors. The API server checks them with it, and the scheduler runs them.</summary>
public static class CelDevices
{
    /// <summary>What a selector may cost, both by its estimate and when it runs.</summary>
    public const ulong CostLimit = 1_000_000;

    // What a ResourceSlice allows. The estimates rest on these.
    private const ulong MaxDomainLength = 63;
    private const ulong MaxNameLength = 32;
    private const ulong MaxValueLength = 64;
    private const ulong MaxEntries = 32;

    /// <summary>The type of the variable <c>device</c>.</summary>
    public static CelType Type { get; } =
        Bounded(
            CelType.Object(
                "kubernetes.DRADevice",
                new Dictionary<string, CelType>
                {
                    ["driver"] = Bounded(CelType.String, MaxDomainLength),
                    ["allowMultipleAllocations"] = CelType.Bool,
                    ["attributes"] = ByDomain(Bounded(CelType.Dyn, MaxValueLength)),
                    ["capacity"] = ByDomain(QuantityLibrary.Type),
                }
            ),
            0
        );

    private static readonly CelEnvironment Environment = new CelEnvironment([.. CelEnvironment.Libraries, BindingsLibrary.Instance]).With(
        "device",
        Type
    );

    /// <summary>The program, or null and what is wrong, in upstream's words.</summary>
    public static (CelProgram? Program, string Problem) Compile(string expression)
    {
        try
        {
            var program = Environment.Compile(expression);
            return program.ResultType.Kind is CelKind.Bool or CelKind.Dyn
                ? (program, "")
                : (null, $"must evaluate to bool or the unknown type, not {program.ResultType}");
        }
        catch (CelCompilationException e)
        {
            return (null, $"compilation failed: {e.Message}");
        }
    }

    private static CelType ByDomain(CelType value)
    {
        var named = Bounded(CelType.Map(Bounded(CelType.String, MaxNameLength), value), MaxEntries);
        return Bounded(CelType.Map(Bounded(CelType.String, MaxDomainLength), named), MaxEntries);
    }

    private static CelType Bounded(CelType type, ulong size) => type.With(new JsonShape { Size = new(0, size) });
}
