using System.Text.Json;
using System.Text.Json.Serialization;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Caching;
using Ballast.ComponentBase.Flags;
using Ballast.ComponentBase.Processes;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Volumes;
using k8s.Models;
using Prometheus;

namespace Ballast.Kubelet.Pulls;

/// <summary>A program that gives credentials for registries (KEP-2133), and the cache of its answers. Safe for concurrent use.</summary>
internal sealed class CredentialProvider(ProviderSettings settings, TimeProvider time, ILogger logger)
{
    private const int CacheSize = 1024;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private static readonly JsonCodec Json = new(
        new(JsonSerializerDefaults.Web) { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull }
    );

    private static readonly Counter Errors = Metrics.CreateCounter(
        "kubelet_credential_provider_plugin_errors_total",
        "Failures of credential providers.",
        "plugin_name"
    );

    private static readonly Histogram Durations = Metrics.CreateHistogram(
        "kubelet_credential_provider_plugin_duration",
        "How long credential providers run, in seconds.",
        "plugin_name"
    );

    private readonly ExpiringCache<Response> _answers = new(CacheSize, time);
    private readonly ExpiringCache<string> _tokens = new(CacheSize, time);
    private readonly Lock _lock = new(); // Guards the field below.
    private readonly Dictionary<string, Task<Response>> _running = [];

    /// <summary>Nothing if it is not for this image or pod, or if it fails: as upstream, the pull is then tried without it.</summary>
    /// <param name="repository">The image's whole name without its tag and digest.</param>
    public async Task<IEnumerable<(string Pattern, Login Login)>> ProvideAsync(
        IClusterObjects objects,
        V1Pod pod,
        string repository,
        CancellationToken cancel
    )
    {
        if (!settings.MatchImages.Any(pattern => Keyring.Matches(pattern, repository)))
            return [];
        try
        {
            if (await CallerAsync(objects, pod, cancel) is not { } caller)
                return [];
            var response = await CachedOrAskAsync(caller, repository).WaitAsync(cancel);
            return (response.Auth ?? []).Select(e =>
                (e.Key, new Login(new(e.Value?.Username ?? "", e.Value?.Password ?? ""), caller.Owner))
            );
        }
        catch (RuntimeException e)
        {
            logger.LogError("Failed to get credentials {Provider} {Image}: {Error}", settings.Name, repository, e.Message);
            return [];
        }
    }

    private static string? ScopeOf(string? cacheKeyType, string repository) =>
        cacheKeyType switch
        {
            "Image" => repository,
            "Registry" => repository.Split('/')[0],
            "Global" => "",
            _ => null,
        };

    /// <returns>Null if the provider is not for this pod.</returns>
    private async Task<Caller?> CallerAsync(IClusterObjects objects, V1Pod pod, CancellationToken cancel)
    {
        if (settings.Token is not { } wanted || pod.Spec.ServiceAccountName is not { Length: > 0 } name)
            return settings.Token is { RequiresAccount: true } ? null : new(null, null, null, "");
        var account = await objects.FindServiceAccountAsync(pod.Namespace(), name, cancel)
            ?? throw new RuntimeException($"there is no service account {pod.Namespace()}/{name}");
        if (wanted.RequiredAnnotations.Any(key => account.GetAnnotation(key) is null))
            return null;
        var annotations = wanted
            .RequiredAnnotations.Union(wanted.OptionalAnnotations)
            .Where(key => account.GetAnnotation(key) is not null)
            .ToDictionary(key => key, key => account.GetAnnotation(key)!);
        var owner = $"serviceaccount/{pod.Namespace()}/{name}/{account.Uid()}";
        if (!_tokens.TryGet($"{owner} {pod.Uid()}", out var token))
        {
            var made = await objects.CreateTokenAsync(pod, new() { Audience = wanted.Audience, ExpirationSeconds = 3600 }, cancel);
            _tokens.Set($"{owner} {pod.Uid()}", token = made.Token, TimeSpan.FromMinutes(5));
        }
        return new(
            owner,
            token,
            annotations,
            $"{owner} {JsonCodec.Default.Serialize(annotations)} {(wanted.IsCachedByToken ? token : "")}"
        );
    }

    /// <summary>Pods that start together share one run of the program, so none of them can cancel it.</summary>
    private Task<Response> CachedOrAskAsync(Caller caller, string repository)
    {
        lock (_lock)
        {
            foreach (var type in (string[])["Image", "Registry", "Global"])
            {
                if (_answers.TryGet($"{ScopeOf(type, repository)} {caller.CacheKey}", out var cached))
                    return Task.FromResult(cached);
            }
            var key = $"{repository} {caller.CacheKey}";
            return _running.GetValueOrDefault(key) ?? (_running[key] = Task.Run(() => AskAsync(caller, repository, key)));
        }
    }

    private async Task<Response> AskAsync(Caller caller, string repository, string key)
    {
        try
        {
            var response = Parse(await RunAsync(caller, repository));
            var scope = ScopeOf(response.CacheKeyType, repository)
                ?? throw new RuntimeException("its cacheKeyType is not Image, Registry or Global");
            var lifetime = settings.DefaultCacheDuration;
            if (response.CacheDuration is { } text && !GoDuration.TryParse(text, out lifetime))
                throw new RuntimeException("its cacheDuration is no duration such as 12h");
            // The account's other pods would get this pod's token.
            if (
                settings.Token is { IsCachedByToken: false }
                && caller.Token is not null
                && response.Auth?.Values.Any(a => a?.Password == caller.Token) == true
            )
                throw new RuntimeException("it gives the token as the password, which needs cacheType: Token");
            if (lifetime > TimeSpan.Zero)
                _answers.Set($"{scope} {caller.CacheKey}", response, lifetime);
            return response;
        }
        catch (RuntimeException)
        {
            Errors.WithLabels(settings.Name).Inc();
            throw;
        }
        finally
        {
            lock (_lock)
                _running.Remove(key);
        }
    }

    private async Task<string> RunAsync(Caller caller, string repository)
    {
        var request = new Request(settings.ApiVersion, "CredentialProviderRequest", repository, caller.Token, caller.Annotations);
        var program = new ProcessSpec(settings.Program, settings.Arguments)
        {
            Input = Json.Serialize(request) + "\n",
            Timeout = Timeout,
            Environment = variables => settings.Environment.ToList().ForEach(set => variables[set.Name] = set.Value),
        };
        using var timer = Durations.WithLabels(settings.Name).NewTimer();
        try
        {
            // Its standard output may have a password, and never reaches the log.
            var result = await program.RunAsync(CancellationToken.None);
            return result.ExitCode == 0 ? result.Output : throw new RuntimeException($"exit code {result.ExitCode}: {result.Error.Trim()}");
        }
        catch (ProcessException e)
        {
            throw new RuntimeException(e.Message, e);
        }
    }

    private Response Parse(string output)
    {
        try
        {
            var response = Json.Deserialize<Response>(output);
            if (response is { Kind: "CredentialProviderResponse" } && response.ApiVersion == settings.ApiVersion)
                return response;
        }
        catch (JsonException)
        {
            // Its message may quote a password.
        }
        throw new RuntimeException($"its output is no CredentialProviderResponse of {settings.ApiVersion}");
    }

    /// <summary>Whom the provider is asked for: the node, or a pod's service account.</summary>
    private sealed record Caller(string? Owner, string? Token, Dictionary<string, string>? Annotations, string CacheKey);

    internal sealed record Response(
        string? ApiVersion,
        string? Kind,
        string? CacheKeyType,
        string? CacheDuration,
        Dictionary<string, Auth?>? Auth
    );

    internal sealed record Auth(string? Username, string? Password);

    internal sealed record Request(
        string ApiVersion,
        string Kind,
        string Image,
        string? ServiceAccountToken,
        IReadOnlyDictionary<string, string>? ServiceAccountAnnotations
    );
}
