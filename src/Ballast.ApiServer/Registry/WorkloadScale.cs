using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry.Tables;

namespace Ballast.ApiServer.Registry;

/// <summary>The <c>autoscaling/v1</c> Scale of a kind with replicas.</summary>
/// <param name="selector">The pods' selector in the query parameter's syntax, from the object.</param>
internal class WorkloadScale(Func<JsonObject, string> selector) : IProjectedSubresource
{
    public ITableConvertor Columns { get; } =
        new TableConvertor(
            "io.k8s.api.autoscaling.v1.Scale",
            [
                Column.ObjectName,
                Column.Integer("Desired", "spec.replicas", scale => scale.Long("spec", "replicas") ?? 0),
                Column.Integer("Available", "status.replicas", scale => scale.Long("status", "replicas") ?? 0),
                Column.Age,
            ]
        );

    public string[] SpecReplicas { get; init; } = ["spec", "replicas"];

    public string[] StatusReplicas { get; init; } = ["status", "replicas"];

    public virtual string? MissingField(JsonObject parent) => null;

    public JsonObject Read(JsonObject parent)
    {
        var metadata = new JsonObject();
        foreach (var field in (ReadOnlySpan<string>)["name", "namespace", "uid", "resourceVersion", "creationTimestamp"])
            if (parent.Text("metadata", field) is { Length: > 0 } value)
                metadata[field] = value;
        var status = new JsonObject { ["replicas"] = parent.Long(StatusReplicas) ?? 0 };
        if (selector(parent) is { Length: > 0 } text)
            status["selector"] = text;
        var spec = new JsonObject();
        if (parent.Long(SpecReplicas) is { } replicas and not 0)
            spec["replicas"] = replicas;
        return new()
        {
            ["kind"] = "Scale",
            ["apiVersion"] = "autoscaling/v1",
            ["metadata"] = metadata,
            ["spec"] = spec,
            ["status"] = status,
        };
    }

    public void Write(JsonObject parent, JsonObject value)
    {
        var replicas = value.Long("spec", "replicas") ?? 0;
        if (replicas < 0)
        {
            throw StatusException.Invalid(
                new("autoscaling", "Scale"),
                parent.Name,
                Validation.Field.Collect(value, scale => scale["spec"]["replicas"].NonNegative())
            );
        }
        var target = parent;
        foreach (var field in SpecReplicas[..^1])
            target = target.ObjectAt(field);
        target[SpecReplicas[^1]] = replicas;
        if (value.ResourceVersion.Length > 0)
            parent.ResourceVersion = value.ResourceVersion;
    }
}
