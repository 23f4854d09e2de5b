using System.Text.RegularExpressions;
using Amazon;
using Amazon.Runtime;
using Amazon.S3;
using Ballast.ComponentBase.Http;

namespace Ballast.Backups.Targets;

/// <summary>How long a transfer may stand still, and how it is cut up.</summary>
internal sealed record S3Limits
{
    public TimeSpan Stall { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>Of each request, and of a download that gets no further.</summary>
    public int Attempts { get; init; } = 5;

    /// <summary>One part is in memory at a time, and is what a retry sends again.</summary>
    public int PartBytes { get; init; } = 16 << 20;
}

/// <summary>The SDK's client for one bucket, on Ballast's transport. It signs for the bucket's region once a server has named it.</summary>
internal sealed partial class S3Connection : IDisposable
{
    private const string DefaultRegion = "us-east-1";

    private readonly S3Address _address;
    private readonly S3Credentials _credentials;
    private readonly S3Limits _limits;
    private readonly RegionListener _handler;
    private readonly string _firstRegion;

    /// <summary>For the clients that the SDK makes by itself, to assume a role.</summary>
    static S3Connection() => AWSConfigs.HttpClientFactory = new Clients(Handler(new S3Limits().Stall));

    public S3Connection(S3Address address, S3Credentials credentials, S3Limits limits)
    {
        _address = address;
        _credentials = credentials;
        _limits = limits;
        _firstRegion = S3Address.CheckedRegion(address.Region ?? credentials.Region ?? DefaultRegion);
        _handler = new() { InnerHandler = Handler(limits.Stall) };
    }

    private string Region => _handler.Region ?? _firstRegion;

    /// <summary>Sends one request, with the SDK's retries, and once more if it was signed for the wrong region.</summary>
    public async Task<T> SendAsync<T>(Func<IAmazonS3, Task<T>> request)
    {
        var region = Region;
        try
        {
            using var client = Client(region);
            return await request(client);
        }
        catch (AmazonS3Exception) when (Region != region)
        {
            using var client = Client(Region);
            return await request(client);
        }
    }

    public void Dispose() => _handler.Dispose();

    private AmazonS3Client Client(string region)
    {
        var config = new AmazonS3Config
        {
            ForcePathStyle = _address.PathStyle,
            IgnoreConfiguredEndpointUrls = true,
            HttpClientFactory = new Clients(_handler),
            RetryMode = RequestRetryMode.Standard,
            MaxErrorRetry = _limits.Attempts - 1,
            MaxStaleConnectionRetries = 1,
            // Many compatible servers refuse the newer checksums. The signature covers the content's SHA-256.
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        if (_address.Endpoint is { } endpoint)
        {
            config.ServiceURL = endpoint.AbsoluteUri;
            config.AuthenticationRegion = region;
        }
        else
            config.RegionEndpoint = RegionEndpoint.GetBySystemName(region);
        return new(_credentials, config);
    }

    private static SocketsHttpHandler Handler(TimeSpan stall)
    {
        var handler = new HttpTransport { Proxy = ProxyRules.OfEnvironment, ConnectTimeout = TimeSpan.FromSeconds(10) }.CreateHandler();
        handler.PlaintextStreamFilter = (connection, _) => new(new StallGuard(connection.PlaintextStream, stall, TimeProvider.System));
        return handler;
    }

    private sealed class Clients(HttpMessageHandler handler) : HttpClientFactory
    {
        public override HttpClient CreateHttpClient(IClientConfig clientConfig) =>
            new(handler, disposeHandler: false) { Timeout = Timeout.InfiniteTimeSpan };

        public override bool UseSDKHttpClientCaching(IClientConfig clientConfig) => false;

        public override bool DisposeHttpClientsAfterUse(IClientConfig clientConfig) => false;
    }

    /// <summary>Amazon names the right region in a header of its refusal, other servers in the body.</summary>
    private sealed partial class RegionListener : DelegatingHandler
    {
        private const int LongestRefusal = 1 << 20;

        public string? Region { get; private set; }

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel)
        {
            var response = await base.SendAsync(request, cancel);
            if ((int)response.StatusCode is not (301 or 400))
                return response;
            await response.Content.LoadIntoBufferAsync(LongestRefusal, cancel);
            var said = response.Headers.TryGetValues("x-amz-bucket-region", out var named)
                ? $"<Region>{named.First()}</Region>"
                : await response.Content.ReadAsStringAsync(cancel);
            if (RegionElement().Match(said) is { Success: true } element)
                Region = element.Groups[1].Value;
            return response;
        }

        [GeneratedRegex("<Region>([A-Za-z0-9_-]{1,63})</Region>")]
        private static partial Regex RegionElement();
    }
}
