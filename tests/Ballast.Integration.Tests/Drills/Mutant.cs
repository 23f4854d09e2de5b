using Ballast.Integration.Tests.Clusters;
using Ballast.Integration.Tests.Documents;

namespace Ballast.Integration.Tests.Drills;

/// <summary>The program with one piece of one source file replaced. The sources and their build are not touched.</summary>
internal sealed record Mutant(string Project, string Source, string Original, string Sabotage)
{
    public static IReadOnlyDictionary<string, Mutant> All { get; } =
        new Dictionary<string, Mutant>
        {
            ["fence off"] = new("Ballast.ApiServer", "Registry/LeaseFence.cs", "HolderOf(lease) == holder", "true"),
            ["TCP checks only"] = new(
                "Ballast.LoadBalancer",
                "Health/ReadyzProbe.cs",
                "using var response = await _http.GetAsync(new",
                "if (await AcceptsAsync(address, cancel) == true) return null; using var response = await _http.GetAsync(new"
            ),
            ["fenced pods not stopped"] = new(
                "Ballast.Kubelet",
                "Fencing/FencedPods.cs",
                "while (!AreStopped(pods))",
                "while (pods.Count == 0)"
            ),
            ["damage not seen"] = new("Ballast.Admin", "SelfRepair/EtcdKeeper.cs", "CrashLog.DamageOn(manifest.Host)", "null"),
            ["no fsync"] = new("Ballast.ComponentBase", "Linux/AtomicFile.cs", "flushToDisk: syncs", "flushToDisk: false"),
            ["port closed at once"] = new(
                "Ballast.LoadBalancer",
                "Proxy/Departure.cs",
                "listener.HoldBackConnections();",
                "Environment.Exit(0);"
            ),
            // These two spare the cluster's own objects, so that it comes up.
            ["cache ahead of etcd"] = new(
                "Ballast.ApiServer",
                "Storage/Caching/CachedObjectStore.cs",
                "etcd.While(conditions);",
                """
                new Ahead(etcd.While(conditions), cache, Revision + 3);
                private sealed class Ahead(IObjectWriter to, ResourceCache cache, long guess) : IObjectWriter
                {
                    public Task<StoredObject> UpdateAsync(string key, long v, ReadOnlyMemory<byte> json, TimeSpan? ttl, CancellationToken c)
                    {
                        if (key.Contains("-register-"))
                            cache.Apply([new(false, new(cache.Root + key, json.ToArray(), guess, 1, 1, 0), null)]);
                        return to.UpdateAsync(key, v, json, ttl, c);
                    }
                    public Task<StoredObject> CreateAsync(string key, ReadOnlyMemory<byte> json, TimeSpan? ttl, CancellationToken c) =>
                        to.CreateAsync(key, json, ttl, c);
                    public Task<long> DeleteAsync(string key, long v, CancellationToken c) => to.DeleteAsync(key, v, c);
                }
                """
            ),
            ["DELETE not done"] = new(
                "Ballast.ApiServer",
                "Storage/EtcdObjectStore.cs",
                "await writer.DeleteAsync(",
                """key.Contains("-register-") ? Revision : await writer.DeleteAsync("""
            ),
            ["one probe"] = new(
                "Ballast.ControllerManager",
                "DeadNodes/DeadNodeController.cs",
                "await ProbeUntilLateAsync(node, address, deadline, cancel)",
                "!await _access.Kubelets.ProbeAsync(address, TimeSpan.FromMilliseconds(500), cancel) && _leases.LastObserved(node.Name())"
            ),
            ["every pod goes early"] = new(
                "Ballast.ControllerManager",
                "TaintEviction/EarlyEviction.cs",
                "return \"it does not belong to a ReplicaSet\";",
                "return null;"
            ),
            ["peers ignored"] = new("Ballast.Client", "Fencing/SelfFence.cs", ">= promise.GrantsNeeded", "< 0"),
            ["other bytes stored"] = new(
                "Ballast.ApiServer",
                "Storage/EtcdObjectStore.cs",
                "writer.PutAsync(key, expected, json,",
                """
                writer.PutAsync(key, expected, !key.EndsWith("-db-config") ? json
                    : System.Text.Encoding.UTF8.GetBytes(System.Text.Encoding.UTF8.GetString(json.Span).Replace("remote_apply", "local")),
                """
            ),
        };

    private string Folder => Path.Combine(ConsoleCommand.Root(), "src", Project);

    public string Mutate()
    {
        var parts = File.ReadAllText(Path.Combine(Folder, Source)).Split(Original);
        Assert.True(parts.Length == 2, $"{Source} must have this exactly once: {Original}");
        return string.Join(Sabotage, parts);
    }

    /// <returns>The program, in a copy of the published folder with one assembly rebuilt.</returns>
    public async Task<string> BuildAsync(string scratch)
    {
        await File.WriteAllTextAsync($"{scratch}/Mutated.cs", Mutate());
        await File.WriteAllTextAsync(
            $"{scratch}/mutant.targets",
            $"""
            <Project>
              <PropertyGroup Condition="'$(MSBuildProjectName)' == '{Project}'">
                <IntermediateOutputPath>{scratch}/obj/</IntermediateOutputPath>
                <OutDir>{scratch}/bin/</OutDir>
              </PropertyGroup>
              <ItemGroup>
                <Compile Remove="{Source}" />
                <Compile Include="{scratch}/Mutated.cs" />
              </ItemGroup>
            </Project>
            """
        );
        string[] build =
        [
            "build",
            Folder,
            "-c",
            "Release",
            "--no-restore",
            "--no-dependencies",
            "-p:RunAnalyzers=false",
            $"-p:CustomBeforeMicrosoftCommonTargets={scratch}/mutant.targets",
        ];
        (await Shell.RunAsync("dotnet", build, limit: TimeSpan.FromMinutes(10))).MustSucceed();
        (await Shell.RunAsync("cp", ["-rL", Path.GetDirectoryName(TestCluster.Program)!, $"{scratch}/program"])).MustSucceed();
        File.Copy($"{scratch}/bin/{Project}.dll", $"{scratch}/program/{Project}.dll", overwrite: true);
        return $"{scratch}/program/ballast";
    }
}
