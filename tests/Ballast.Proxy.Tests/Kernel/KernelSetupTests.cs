using Ballast.ComponentBase.Commands;
using Ballast.Proxy.Kernel;

namespace Ballast.Proxy.Tests.Kernel;

public sealed class KernelSetupTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("nothing", "")]
    [InlineData(@"\. numgen\|\. jhash", "")] // As nft 1.0.2 does.
    [InlineData("jhash", "session affinity")]
    [InlineData("maxseg", "the tunnel between subnets, the encryption of pod traffic")]
    public async Task What_nft_refuses_is_written_in_another_way_or_named(string refused, string lacking) =>
        Assert.Equal(lacking, string.Join(", ", (await CheckAsync(refused)).Select(lack => lack.Split(" will not work")[0])));

    [Fact]
    public Task Without_Services_it_does_not_start() => Assert.ThrowsAsync<UsageException>(() => CheckAsync("dnat"));

    /// <summary>With the real nft in an empty network namespace, but a script with this pattern is refused.</summary>
    private static Task<List<string>> CheckAsync(string refused)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "it needs a network namespace");
        const string Script = """[ "$3" != --check ] || ! grep -q "$1" "$5" || exit 1; shift; exec unshare --net "$@" """;
        return KernelSetup.CheckAsync(new NetworkTools("sh", "-c", Script, "sh", refused), Cancel);
    }
}
