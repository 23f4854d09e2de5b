using System.Text;
using Ballast.ApiServer.Configuration;
using Ballast.ComponentBase.Commands;
using Ballast.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.ApiServer.Tests.Configuration;

public sealed class ReloadingConfigurationTests
{
    private const string Head = "apiVersion: test/v1\nkind: Settings\n";
    private static readonly ConfigurationKind<Settings> Kind = new("Settings", "test/v1");
    private static readonly ComponentContext Quiet = new(NullLoggerFactory.Instance, TimeProvider.System);

    [Theory]
    [InlineData("size: 1", "line 1: kind: is missing; wanted is test/v1, kind Settings")]
    [InlineData(Head + "sise: 1", "line 3: sise: unknown field, did you mean size?")]
    [InlineData(Head + "size: big", "line 3: size: \"big\" is not a whole number")]
    [InlineData(Head + "size: 1\nsize: 2", "line 4: size: is also set in line 3: remove one of the two")]
    [InlineData(Head + "key: top-secret!", "line 3: key: must be base64")]
    public void A_wrong_file_is_refused_at_the_start(string text, string message)
    {
        using var file = new TemporaryFile(text);
        var refusal = Assert.Throws<UsageException>(() =>
            new ReloadingConfiguration<Settings>(new("config", file.Path), "test", Kind.Read, Quiet)
        );
        Assert.Equal($"--config: {file.Path}, {message}", refusal.Message);
    }

    [Fact]
    public async Task A_wrong_change_leaves_the_old_configuration_in_force_and_is_reported_once()
    {
        var cancel = TestContext.Current.CancellationToken;
        using var file = new TemporaryFile(Head + "size: 1");
        using var log = new RecordedLog();
        var settings = new ReloadingConfiguration<Settings>(new("config", file.Path), "test", Kind.Read, new(log, TimeProvider.System));

        file.Write(Head + "size: big");
        for (var i = 0; i < 4; i++)
            await settings.CheckAsync(cancel);
        Assert.Equal(1, settings.Current.Size);
        Assert.EndsWith($"stays in force: {file.Path}, line 3: size: \"big\" is not a whole number", Assert.Single(log.Lines));
        using var metrics = new MemoryStream();
        await Prometheus.Metrics.DefaultRegistry.CollectAndExportAsTextAsync(metrics, cancel);
        Assert.Matches(
            "test_config_controller_automatic_reloads_total{status=\"failure\".*} 1\n",
            Encoding.UTF8.GetString(metrics.ToArray())
        );

        file.Write(Head + "size: 2");
        await settings.CheckAsync(cancel);
        Assert.Equal(1, settings.Current.Size); // it may be half-written
        await settings.CheckAsync(cancel);
        Assert.Equal(2, settings.Current.Size);
    }

    private sealed record Settings(int Size, byte[] Key);
}
