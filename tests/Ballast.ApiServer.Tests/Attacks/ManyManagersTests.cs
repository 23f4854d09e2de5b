using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Apply;
using Ballast.ApiMachinery.Schemas;

namespace Ballast.ApiServer.Tests.Attacks;

/// <summary>A client sends thousands of managedFields entries. Merging them one by one would copy gigabytes.</summary>
public sealed class ManyManagersTests
{
    [Fact]
    public void The_oldest_are_merged_in_one_pass_and_lose_no_field()
    {
        const int Count = 5_000;
        var entries = Enumerable
            .Range(0, Count)
            .Select(i => $$"""{"manager":"m{{i}}","operation":"Update","fieldsType":"FieldsV1","fieldsV1":{"f:{{i}}":{} } }""");
        var map = JsonNode.Parse($$"""{"metadata":{"managedFields":[{{string.Join(',', entries)}}]} }""")!.AsObject();
        var (old, schema) = (map.DeepClone().AsObject(), SchemaCatalog.BuiltIn["io.k8s.api.core.v1.ConfigMap"]);

        var before = GC.GetAllocatedBytesForCurrentThread();
        ManagedFields.TrackUpdate(old, map, new("tenant", "v1", DateTimeOffset.UnixEpoch), schema);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100 << 20);
        var merged = map["metadata"]!["managedFields"]!.AsArray();
        Assert.Equal((10, Count), (merged.Count, merged.Sum(entry => entry!["fieldsV1"]!.AsObject().Count)));
    }
}
