using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Quantities;
using Ballast.ApiMachinery.ResourceQuotas;
using Ballast.ApiMachinery.Serialization;
using Ballast.ApiServer.Groups.Core;
using k8s.Models;

namespace Ballast.ApiServer.Admission.Plugins.ResourceQuota;

/// <summary>A ResourceQuota as it was read, and what has been charged to it since.</summary>
internal sealed class ChargedQuota(JsonObject document)
{
    private readonly Dictionary<string, Quantity> _used = ResourceAmounts.Read(document.ObjectAt("status")["used"] as JsonObject);

    public string Name => document.Name;

    public Scopes Scopes { get; } = Scopes.Of(document["spec"].ToModel<V1ResourceQuotaSpec>() ?? new V1ResourceQuotaSpec());

    /// <summary>The hard limits that the controller has observed and counted.</summary>
    public IReadOnlyDictionary<string, Quantity> Hard { get; } = ResourceAmounts.Read(document.ObjectAt("status")["hard"] as JsonObject);

    public IReadOnlyDictionary<string, Quantity> Used => _used;

    public bool IsChanged { get; private set; }

    public void Add(IReadOnlyDictionary<string, Quantity> amounts)
    {
        foreach (var (name, amount) in amounts)
        {
            _used[name] += amount;
            document.ObjectAt("status").ObjectAt("used")[name] = _used[name].ToString();
            IsChanged = true;
        }
    }

    /// <summary>With what has been charged.</summary>
    public JsonObject ToDocument() => document;
}
