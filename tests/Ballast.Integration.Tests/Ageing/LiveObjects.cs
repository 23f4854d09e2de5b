using System.Runtime.InteropServices;
using Ballast.Integration.Tests.Clusters;
using Microsoft.Diagnostics.Runtime;

namespace Ballast.Integration.Tests.Ageing;

/// <summary>Counts the objects that a .NET process can still reach, in a dump of it.</summary>
internal static class LiveObjects
{
    /// <summary>What only these types hold is not counted. Each has a bound, which docs/internals/testing.md gives.</summary>
    private static readonly string[] BoundedCaches =
    [
        "Ballast.ComponentBase.Caching.LruCache<",
        "Ballast.ApiServer.Storage.Caching.EventWindow",
        "Ballast.ApiServer.Storage.RecentObjects",
        "System.Collections.Concurrent.ConcurrentDictionary<System.String, Ballast.ApiMachinery.RegularExpressions.Pattern>",
        "Ballast.ComponentBase.Serving.LargeBlockPool",
        "System.Buffers.SharedArrayPool",
        "System.Net.Http.HPack.",
    ];

    /// <returns>
    /// Counts by type, and by type and the nearest field that holds it, of ours if there is one. The second says where a leak is, and
    /// shows a few leaked strings among many others.
    /// </returns>
    public static async Task<Dictionary<string, int>> OfAsync(int process, string dumpFile)
    {
        var runtimeFolder = Path.GetDirectoryName(TestCluster.Program);
        var dataAccess = $"{runtimeFolder}/libmscordaccore.so";
        // For good: the library leaves destructors on our threads, which would crash once it is unloaded.
        NativeLibrary.Load(dataAccess);
        for (var attempt = 0; attempt < 5; attempt++)
        {
            (await Shell.RunAsync($"{runtimeFolder}/createdump", ["-f", dumpFile, $"{process}"])).MustSucceed();
            using var dump = DataTarget.LoadDump(dumpFile, new() { SymbolPaths = [] }); // No symbol server is asked.
            // ClrMD finds no version in the dump to compare with. The library is from the folder that the process runs from.
            using var runtime = dump.ClrVersions.Single().CreateRuntime(dataAccess, ignoreMismatch: true);
            if (runtime.Heap.CanWalkHeap)
                return Count(runtime.Heap);
        }
        throw new InvalidOperationException($"the process {process} was collecting garbage in each of its dumps");
    }

    private static Dictionary<string, int> Count(ClrHeap heap)
    {
        var (seen, counts) = (new HashSet<ulong>(), new Dictionary<(string Type, string Holder), int>());
        var memory = heap.Runtime.DataTarget.DataReader;
        var labelValues = new HashSet<string?>();
        var open = new Queue<(ClrObject Object, string Holder)>(heap.EnumerateRoots().Select(root => (root.Object, "a root")));
        while (open.TryDequeue(out var next))
        {
            if (!seen.Add(next.Object.Address) || next.Object.Type?.Name is not { } type)
                continue;
            // A server meets new combinations of verb, resource and code for hours. Those end, unless new values keep coming.
            if (!IsSeries(next.Holder) || (next.Object.Type.IsString && labelValues.Add(next.Object.AsString())))
                counts[(type, next.Holder)] = counts.GetValueOrDefault((type, next.Holder)) + 1;
            if (BoundedCaches.Any(cache => type.StartsWith(cache, StringComparison.Ordinal)))
                continue;
            var isHolder =
                !next.Object.IsArray
                && !IsSeries(next.Holder)
                && (
                    IsOurs(type)
                    || IsSeries(type)
                    || !(IsOurs(next.Holder) || type.StartsWith("System.Collections", StringComparison.Ordinal))
                );
            foreach (var target in next.Object.EnumerateReferences())
                open.Enqueue((target, isHolder ? $"{type}.{FieldName(next.Object, target, memory)}" : next.Holder));
        }
        return counts
            .AggregateBy(count => count.Key.Type, 0, (sum, count) => sum + count.Value)
            .Concat(counts.Select(count => KeyValuePair.Create($"{count.Key.Type} in {count.Key.Holder}", count.Value)))
            .ToDictionary();
    }

    /// <summary>
    /// Null for a reference inside a struct. <c>EnumerateReferencesWithFields</c> knows those too, but it searches all modules for the type
    /// of each field, and so takes minutes for one process.
    /// </summary>
    private static string? FieldName(ClrObject holder, ClrObject target, IDataReader memory) =>
        holder.Type!.Fields.FirstOrDefault(field => memory.ReadPointer(field.GetAddress(holder)) == target.Address)?.Name;

    private static bool IsSeries(string holder) =>
        holder.StartsWith("Prometheus.", StringComparison.Ordinal) && holder.Contains("child", StringComparison.OrdinalIgnoreCase);

    private static bool IsOurs(string name) => name.StartsWith("Ballast.", StringComparison.Ordinal);
}
