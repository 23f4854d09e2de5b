using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Processes;
using k8s.Authentication;
using k8s.Exceptions;

namespace Ballast.Client;

/// <summary>A kubeconfig's credential plugin. The client package's own way to run one needs reflection.</summary>
internal sealed class ExecPlugin : ITokenProvider
{
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(30);

    private readonly string _apiVersion;
    private readonly string? _installHint;
    private readonly ProcessSpec _program;
    private readonly Lock _lock = new(); // A login opens a browser, so one at a time.
    private ExecStatus? _last;

    public ExecPlugin(ConfigurationField exec)
    {
        _apiVersion = exec["apiVersion"].Required("client.authentication.k8s.io/v1");
        _installHint = exec["installHint"].Text();
        var request = new JsonObject
        {
            ["apiVersion"] = _apiVersion,
            ["kind"] = "ExecCredential",
            ["spec"] = new JsonObject { ["interactive"] = !Console.IsInputRedirected },
        };
        List<(string Name, string Value)> variables =
        [
            ("KUBERNETES_EXEC_INFO", request.ToJsonString()),
            .. exec["env"].Items().Select(item => (item["name"].Required("AWS_PROFILE"), item["value"].Text() ?? "")),
        ];
        _program = new(exec["command"].Required("kubelogin"), [.. exec["args"].Items().Select(argument => argument.Text() ?? "")])
        {
            IsInteractive = true,
            Environment = all => variables.ForEach(variable => all[variable.Name] = variable.Value),
        };
    }

    /// <summary>Runs the plugin, unless its last answer is still valid.</summary>
    /// <exception cref="KubeConfigException">It has failed.</exception>
    public ExecStatus Credentials()
    {
        lock (_lock)
            return _last is null || _last.ExpirationTimestamp < TimeProvider.System.GetUtcNow() + Margin ? _last = Run() : _last;
    }

    async Task<AuthenticationHeaderValue> ITokenProvider.GetAuthenticationHeaderAsync(CancellationToken cancellationToken) =>
        new("Bearer", (await Task.Run(Credentials, cancellationToken).WaitAsync(cancellationToken)).Token);

    private ExecStatus Run()
    {
        try
        {
            var result = _program.Run();
            if (result.ExitCode != 0)
                throw new KubeConfigException($"{_program.Program} has ended with exit code {result.ExitCode}");
            var answer = JsonCodec.Web.Deserialize<ExecCredential>(result.Output);
            return
                answer?.ApiVersion == _apiVersion
                && answer.Status is { Token.Length: > 0 } or { ClientCertificateData.Length: > 0, ClientKeyData.Length: > 0 }
                ? answer.Status
                : throw new KubeConfigException($"{_program.Program} has printed no token or certificate of {_apiVersion}");
        }
        catch (ProcessException failure)
        {
            throw new KubeConfigException($"{failure.Message} {_installHint}".TrimEnd(), failure);
        }
        catch (JsonException wrong)
        {
            throw new KubeConfigException($"{_program.Program} has printed no ExecCredential", wrong);
        }
    }

    internal sealed record ExecCredential(string? ApiVersion, ExecStatus? Status);

    internal sealed record ExecStatus(
        string? Token,
        string? ClientCertificateData,
        string? ClientKeyData,
        DateTimeOffset? ExpirationTimestamp
    );
}
