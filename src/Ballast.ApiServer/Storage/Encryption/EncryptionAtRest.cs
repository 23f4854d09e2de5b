using System.Collections.Concurrent;
using System.Security.Cryptography;
using Ballast.ApiServer.Configuration;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Health;
using Ballast.ComponentBase.Supervision;

namespace Ballast.ApiServer.Storage.Encryption;

/// <summary>Keeps the rules of <c>--encryption-provider-config</c> current, and their KMS plugins connected.</summary>
internal sealed class EncryptionAtRest : IDisposable
{
    private static readonly TimeSpan PluginRetry = TimeSpan.FromSeconds(2);

    // They outlive a reload, so that the seeds they have decrypted do too.
    private readonly ConcurrentDictionary<EncryptionConfiguration.Plugin, KmsProvider> _plugins = new();
    private readonly ReloadingConfiguration<EncryptionRules>? _file;
    private readonly bool _reloads;
    private readonly TimeProvider _time;

    /// <param name="path">The file; empty for no encryption.</param>
    /// <param name="reloads">Whether changes of the file take effect without a restart.</param>
    /// <exception cref="UsageException">The file cannot be used.</exception>
    public EncryptionAtRest(string path, bool reloads, ComponentContext context)
    {
        _reloads = reloads;
        _time = context.Time;
        if (path.Length > 0)
            _file = new(new("encryption-provider-config", path), "encryption", Read, context) { Probe = ProbeAsync };
    }

    public EncryptionRules Current => _file?.Current ?? EncryptionRules.None;

    /// <summary>For <c>/healthz</c> and <c>/readyz</c>. Not for <c>/livez</c>: a restart would only lose the decrypted seeds.</summary>
    public IEnumerable<HealthCheck> Checks => _file is null ? [] : [new("kms-providers", _ => new(ProblemOf(Current)))];

    public Task RunAsync(CancellationToken stop) =>
        _file is null ? Task.CompletedTask
        : _reloads ? Supervisor.RunAsync([FollowPluginsAsync, _file.RunAsync], stop)
        : FollowPluginsAsync(stop);

    public void Dispose()
    {
        foreach (var plugin in _plugins.Values)
            plugin.Dispose();
    }

    private EncryptionRules Read(ConfigurationField document) =>
        EncryptionConfiguration.Read(document).ToRules(plugin => _plugins.GetOrAdd(plugin, p => new(p, _time)));

    private async Task FollowPluginsAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(PluginRetry, _time);
        do await RefreshAsync(Current, stop);
        while (await timer.WaitForNextTickAsync(stop));
    }

    private static async Task ProbeAsync(EncryptionRules rules, CancellationToken stop)
    {
        await RefreshAsync(rules, stop);
        if (ProblemOf(rules) is { } problem)
            throw new CryptographicException(problem);
    }

    private static Task RefreshAsync(EncryptionRules rules, CancellationToken stop) =>
        Task.WhenAll(rules.Plugins.Select(plugin => plugin.RefreshAsync())).WaitAsync(stop);

    private static string? ProblemOf(EncryptionRules rules) => rules.Plugins.Select(p => p.Problem).FirstOrDefault(p => p is not null);
}
