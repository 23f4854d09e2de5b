using System.Collections.Concurrent;
using Ballast.ApiMachinery.Objects;
using Ballast.Cel;
using Ballast.Scheduler.Framework;
using k8s.Models;

namespace Ballast.Scheduler.Plugins.DynamicResources;

/// <summary>Selectors in the expression language: <c>device.attributes["gpu.example.com"].model == "a100"</c>. Thread-safe.</summary>
internal sealed class CelDeviceSelector : IDeviceSelector
{
    // Most claims use the selectors of a few classes.
    private const int MaxPrograms = 1000;

    // The language makes its own values, and so says their types.
    private static readonly CelProgram ToQuantity = CelEnvironment.Kubernetes.With("text", CelType.String).Compile("quantity(text)");
    private static readonly CelProgram ToVersion = CelEnvironment.Kubernetes.With("text", CelType.String).Compile("semver(text)");

    private readonly ConcurrentDictionary<string, (CelProgram? Program, string Problem)> _programs = [];

    public bool Matches(string expression, string driver, V1Device device)
    {
        // A tenant writes the patterns, and no other pod is scheduled meanwhile. They get the budget of one API request.
        using var work = CancellationScope.Begin(CancellationToken.None);
        try
        {
            return Evaluate(expression, driver, device);
        }
        catch (StatusException)
        {
            throw new PluginException("CEL runtime error: its regular expressions take too many steps");
        }
    }

    private bool Evaluate(string expression, string driver, V1Device device)
    {
        if (!_programs.TryGetValue(expression, out var compiled))
        {
            if (_programs.Count >= MaxPrograms)
                _programs.Clear();
            _programs[expression] = compiled = CelDevices.Compile(expression);
        }
        if (compiled.Program is not { } program)
            throw new PluginException($"CEL compile error: {compiled.Problem}");
        var variables = new Dictionary<string, CelValue> { ["device"] = CelValue.Of(new DeviceValue(driver, device)) };
        var answer = program.Evaluate(variables, CelDevices.CostLimit, CancellationToken.None).Value;
        return answer.Kind == CelKind.Bool
            ? answer.AsBool
            : throw new PluginException($"CEL runtime error: {(answer.IsError ? answer.AsError : $"{answer.Type} is not a bool")}");
    }

    private static CelValue Made(CelProgram by, string text) =>
        by.Evaluate(new Dictionary<string, CelValue> { ["text"] = CelValue.Of(text) }, CelDevices.CostLimit, CancellationToken.None).Value;

    /// <summary>A device as expressions see it.</summary>
    private sealed class DeviceValue(string driver, V1Device device) : CelObject
    {
        public override CelType Type => CelDevices.Type;

        public override bool TryGet(string field, out CelValue value)
        {
            value = field switch
            {
                "driver" => CelValue.Of(driver),
                "allowMultipleAllocations" => CelValue.Of(device.AllowMultipleAllocations == true),
                "attributes" => ByDomain(device.Attributes, Attribute),
                "capacity" => ByDomain(device.Capacity, c => Made(ToQuantity, c.Value.ToString())),
                _ => CelValue.Error($"no such field: {field}"),
            };
            return !value.IsError;
        }

        private static CelValue Attribute(V1DeviceAttribute attribute) =>
            attribute switch
            {
                { StringValue: { } text } => CelValue.Of(text),
                { IntValue: { } number } => CelValue.Of(number),
                { BoolValue: { } truth } => CelValue.Of(truth),
                { Version: { } version } => Made(ToVersion, version),
                _ => CelValue.Error("unsupported attribute value"),
            };

        /// <summary>Names without a domain are the driver's.</summary>
        private CelValue ByDomain<T>(IDictionary<string, T>? named, Func<T, CelValue> convert) =>
            CelValue.Of(
                new Domains(
                    (named ?? new Dictionary<string, T>())
                        .Select(n => (Name: n.Key.Split('/', 2), n.Value))
                        .GroupBy(n => n.Name.Length == 2 ? n.Name[0] : driver)
                        .ToDictionary(
                            domain => CelValue.Of(domain.Key),
                            domain => CelValue.Of(CelMap.Of(domain.ToDictionary(n => CelValue.Of(n.Name[^1]), n => convert(n.Value))))
                        )
                )
            );
    }

    /// <summary>A domain for which the device has no entries is empty, not an error.</summary>
    private sealed class Domains(IReadOnlyDictionary<CelValue, CelValue> known) : CelMap
    {
        private static readonly CelValue Empty = CelValue.Of(Of(new Dictionary<CelValue, CelValue>()));

        public override int Count => known.Count;

        public override IEnumerable<CelValue> Keys => known.Keys;

        public override bool Contains(CelValue key) => known.ContainsKey(key);

        public override bool TryGet(CelValue key, out CelValue value)
        {
            if (!known.TryGetValue(key, out value))
                value = Empty;
            return true;
        }
    }
}
