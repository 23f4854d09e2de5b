using System.Net.Sockets;
using System.Security.Cryptography;
using Ballast.ApiServer.Storage.Encryption.Wire;
using Ballast.ComponentBase.Serving;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;

namespace Ballast.ApiServer.Storage.Encryption;

/// <summary>The calls to a KMS v2 plugin. Each has a timeout, and fails with a <see cref="CryptographicException"/>.</summary>
internal sealed class KmsConnection : IDisposable
{
    private const int LongestSocketPath = 107;

    // Upstream refuses to read a value whose key id or encrypted seed is longer.
    private const int LongestField = 1024;
    private const int LargestAnswer = 34 * 1024;

    private readonly EncryptionConfiguration.Plugin _plugin;
    private readonly TimeProvider _time;
    private readonly KmsMetrics _metrics;
    private readonly GrpcChannel _channel;
    private readonly KeyManagementService.KeyManagementServiceClient _client;

    public KmsConnection(EncryptionConfiguration.Plugin plugin, TimeProvider time)
    {
        _plugin = plugin;
        _time = time;
        _metrics = new(plugin.Name, time);
        _channel = GrpcChannel.ForAddress(
            "http://localhost",
            new()
            {
                HttpHandler = UnixSocket.GrpcHandlerFor(SocketOf(plugin.Endpoint)!),
                DisposeHttpClient = true,
                MaxReceiveMessageSize = LargestAnswer,
            }
        );
        _client = new(_channel);
    }

    /// <summary>Reads <c>unix:///PATH</c>, or <c>unix:///@NAME</c> for an abstract socket. Null for anything else.</summary>
    public static UnixDomainSocketEndPoint? SocketOf(string endpoint) =>
        endpoint.Split("://", 2) is ["unix", ['/', _, ..] path] && System.Text.Encoding.UTF8.GetByteCount(path) <= LongestSocketPath
            ? new(path[1] == '@' ? '\0' + path[2..] : path)
            : null;

    /// <summary>The id of the key that the plugin encrypts with now.</summary>
    public async Task<string> CurrentKeyAsync() =>
        await CallAsync("Status", options => _client.StatusAsync(new(), options)) switch
        {
            { Healthz: not "ok" and var health } => throw Failure($"got unexpected healthz status: {health}"),
            { Version: not ("v2" or "v2beta1") and var version } => throw Failure($"expected KMSv2 API version v2, got {version}"),
            { KeyId.Length: 0 or > LongestField } status => throw InvalidKey(status.KeyId),
            var status => status.KeyId,
        };

    /// <summary>Encrypts a seed. The result lacks only the data.</summary>
    public async Task<EncryptedObject> WrapAsync(byte[] seed, string keyId)
    {
        var request = new EncryptRequest { Plaintext = ByteString.CopyFrom(seed), Uid = Guid.NewGuid().ToString() };
        var answer = await CallAsync("Encrypt", options => _client.EncryptAsync(request, options));
        if (answer.KeyId != keyId)
            throw Failure("it encrypted with another key than its status names");
        if (answer.Ciphertext.Length is 0 or > LongestField)
            throw Failure("got an empty or overlong ciphertext");
        return new()
        {
            KeyId = keyId,
            Source = answer.Ciphertext,
            SourceType = SourceType.Seed,
            Annotations = { answer.Annotations },
        };
    }

    /// <summary>Decrypts the seed or key of a stored value.</summary>
    public async Task<ICipher> UnwrapAsync(EncryptedObject wrapped)
    {
        var request = new DecryptRequest
        {
            Ciphertext = wrapped.Source,
            KeyId = wrapped.KeyId,
            Annotations = { wrapped.Annotations },
            Uid = Guid.NewGuid().ToString(),
        };
        var secret = (await CallAsync("Decrypt", options => _client.DecryptAsync(request, options))).Plaintext.ToByteArray();
        if (secret.Length != DerivedKeyCipher.Size)
            throw Failure($"it decrypted a key to {secret.Length} bytes");
        return wrapped.SourceType == SourceType.Seed ? new DerivedKeyCipher(secret) : new AesGcmCipher(secret);
    }

    public CryptographicException Failure(string reason) => new($"KMS plugin {_plugin.Name} at {_plugin.Endpoint}: {reason}");

    public void Dispose() => _channel.Dispose();

    private CryptographicException InvalidKey(string keyId)
    {
        _metrics.Refused(keyId);
        return Failure("got an empty or overlong key id");
    }

    private async Task<T> CallAsync<T>(string method, Func<CallOptions, AsyncUnaryCall<T>> start)
    {
        using var timeout = new CancellationTokenSource(_plugin.Timeout, _time);
        var started = _time.GetTimestamp();
        try
        {
            using var call = start(new(cancellationToken: timeout.Token));
            var answer = await call;
            _metrics.Called(method, StatusCode.OK, started);
            return answer;
        }
        catch (RpcException failure)
        {
            _metrics.Called(method, timeout.IsCancellationRequested ? StatusCode.DeadlineExceeded : failure.StatusCode, started);
            throw Failure(timeout.IsCancellationRequested ? $"no answer within {_plugin.Timeout.TotalSeconds} s" : failure.Status.Detail);
        }
    }
}
