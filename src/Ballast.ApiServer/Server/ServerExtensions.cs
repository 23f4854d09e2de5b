using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ballast.ApiServer.Admission;
using Ballast.ApiServer.Aggregation;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Authorization;
using Ballast.ApiServer.Backends;
using Ballast.ApiServer.Handlers.Connect;
using Ballast.ApiServer.Registry;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Serving;
using Ballast.ComponentBase.Supervision;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Server;

/// <summary>Puts together what lets a cluster extend its API: webhooks, admission policies and extension API servers.</summary>
internal sealed class ServerExtensions
{
    private readonly AuthenticationPublisher? _publisher;

    /// <exception cref="UsageException">A certificate cannot be loaded.</exception>
    public ServerExtensions(
        ApiServerOptions options,
        RequestHeaderOptions headers,
        AdmissionConfiguration admission,
        IResourceCatalog catalog,
        IAuthorizer authorizer,
        ComponentContext context
    )
    {
        var time = context.Time;
        var logs = context.Logs;
        Backends = new(new(catalog), new ForwardConnections(options.AdvertiseAddress).ConnectAsync);
        Admission = new(
            catalog,
            authorizer,
            Backends,
            admission,
            options.Extensions.WebhookFailSafe,
            time,
            logs.CreateLogger<DynamicAdmission>()
        );
        Aggregator = new(
            catalog,
            Backends,
            new(ProxyCertificate(options.Extensions, context), headers, options.Extensions.RejectsRedirects),
            time,
            logs.CreateLogger<Aggregator>()
        );
        if (Authorities("requestheader-client-ca-file", options.RequestHeaderClientCaFile) is { } proxies)
            _publisher = new(
                Authorities("client-ca-file", options.ClientCaFile),
                proxies,
                headers,
                catalog,
                time,
                logs.CreateLogger<AuthenticationPublisher>()
            );

        CertificateAuthorities? Authorities(string flag, string file) =>
            file.Length == 0 ? null : CertificateAuthorities.FromFlag(flag, file, context);
    }

    public BackendConnections Backends { get; }

    public DynamicAdmission Admission { get; }

    public Aggregator Aggregator { get; }

    /// <summary>Fails as soon as one part does.</summary>
    public Task RunAsync(CancellationToken cancel) =>
        Supervisor.RunAsync([Admission.RunAsync, Aggregator.RunAsync, stop => _publisher?.RunAsync(stop) ?? Task.CompletedTask], cancel);

    private static Func<X509Certificate2>? ProxyCertificate(ExtensionOptions options, ComponentContext context)
    {
        if (options is { ProxyClientCertFile: "", ProxyClientKeyFile: "" })
            return null;
        try
        {
            var certificate = new ReloadingCertificate(
                options.ProxyClientCertFile,
                options.ProxyClientKeyFile,
                context.Time,
                context.Logs.CreateLogger<ReloadingCertificate>()
            );
            return () => certificate.Current;
        }
        catch (Exception failure)
            when (failure is IOException or CryptographicException or ArgumentException or UnauthorizedAccessException)
        {
            throw new UsageException($"--proxy-client-cert-file or --proxy-client-key-file cannot be loaded: {failure.Message}");
        }
    }
}
