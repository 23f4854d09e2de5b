using System.Collections.Concurrent;
using Ballast.ControllerManager.StorageMigration;
using k8s.Models;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.ControllerManager.Tests.OptionalApis;

public sealed class MigrationProgressTests
{
    [Fact]
    public async Task A_slow_migration_tells_how_far_it_is_every_ten_seconds()
    {
        var (time, told) = (new FakeTimeProvider(), new ConcurrentQueue<string>());
        await using var cluster = new Cluster(time);
        foreach (var name in "abcde")
            await cluster
                .Client.Resources<V1ConfigMap>()
                .CreateAsync(
                    new()
                    {
                        Metadata = new() { Name = $"{name}", NamespaceProperty = "default" },
                    },
                    Cluster.Cancel
                );
        cluster.Server.Intercept = async (request, _) =>
        {
            if (request.Method != HttpMethod.Patch)
                return null;
            told.Enqueue((await ConditionsAsync())[0].Message ?? "");
            time.Advance(TimeSpan.FromSeconds(6));
            return null;
        };
        var migration = new V1StorageVersionMigration
        {
            Metadata = new() { Name = "maps" },
            Spec = new()
            {
                Resource = new() { Group = "", Resource = "configmaps" },
            },
        };
        await cluster.Client.Resources<V1StorageVersionMigration>().CreateAsync(migration, Cluster.Cancel);

        await cluster.RunAsync(c => new StorageVersionMigrator(c));

        await cluster.UntilAsync(async () => (await ConditionsAsync()).Any(c => c.Type == "Succeeded"), "its end");
        Assert.Equal(["", "2 of 5 objects have been processed", "4 of 5 objects have been processed"], told.Distinct());

        async Task<IList<V1Condition>> ConditionsAsync() =>
            (await cluster.GetAsync<V1StorageVersionMigration>("maps", ns: null)).Status?.Conditions ?? [];
    }
}
