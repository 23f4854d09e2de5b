using Ballast.ComponentBase.Linux;
using Ballast.Kubelet.Runtimes.Processes;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Kubelet.Tests.Runtimes;

public sealed class ProcessScopesTests
{
    private const long MiB = 1 << 20;

    private static readonly ScopedProcess Etcd = new("etcd", "a", 7, new(100, Memory: 900 * MiB), Resident: 50 * MiB);

    private readonly List<string> _calls = [];
    private readonly ProcessScopes _scopes;
    private string? _refusal;

    public ProcessScopesTests() => _scopes = new(new(Call), new(2000, Memory: 1000 * MiB), NullLogger.Instance);

    [Fact]
    public void Etcd_comes_first_is_never_swapped_and_is_not_stopped_when_a_shutdown_begins() =>
        Assert.Matches(
            $"ballast-etcd-a.scope .* MemoryMin t {96 * MiB} CPUWeight t 1000 IOWeight t 1000 MemorySwapMax t 0 .* MemoryMax t {900 * MiB} "
                + ".* Slice s ballast.slice PIDs au 1 7 .* DefaultDependencies b false",
            Sync(Etcd)[1]
        );

    [Fact]
    public void The_protection_follows_large_changes_of_use_up_to_half_of_the_machine()
    {
        Sync(Etcd);
        Assert.Empty(Sync(Etcd with { Resident = 30 * MiB }));
        Assert.Matches($"ballast.slice .* MemoryMin t {500 * MiB} ", Sync(Etcd with { Resident = 800 * MiB })[0]);
        Assert.Matches($"ballast.slice .* MemoryMin t {96 * MiB} ", Sync(Etcd)[0]);
        Assert.Matches($"MemoryMin t {320 * MiB} ", Sync(Etcd with { Limits = new(0) { MemoryRequest = 300 * MiB } })[1]);
    }

    [Fact]
    public void What_systemd_refuses_is_tried_again()
    {
        _refusal = "Failed to connect to bus";
        Sync(Etcd);
        _refusal = null;
        Assert.Equal(2, Sync(Etcd).Count);
    }

    [Theory]
    [InlineData("0", 0)]
    [InlineData("150", 30)]
    [InlineData("max", 60)]
    public void Only_protected_page_cache_is_taken_from_the_available_memory(string least, long cache)
    {
        var mount = Directory.CreateTempSubdirectory("ballast-cgroup-");
        File.WriteAllText($"{mount}/cgroup.controllers", "memory");
        File.WriteAllText($"{mount}/memory.min", least);
        File.WriteAllText($"{mount}/memory.stat", "anon 100\nfile 80\nshmem 20\n");

        var found = new Cgroup("/", mount.FullName).ProtectedCache();

        mount.Delete(recursive: true);
        Assert.Equal(cache, found);
    }

    private List<string> Sync(ScopedProcess process)
    {
        _calls.Clear();
        _scopes.Sync([process]);
        return _calls;
    }

    private string? Call(string[] method)
    {
        _calls.Add(string.Join(' ', method));
        return _refusal;
    }
}
