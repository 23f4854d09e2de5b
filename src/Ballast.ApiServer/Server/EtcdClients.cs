using System.Diagnostics;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Tracing;
using Ballast.Etcd;

namespace Ballast.ApiServer.Server;

/// <summary>The clients that the <c>--etcd-</c> flags describe. All have the same certificates.</summary>
internal static class EtcdClients
{
    public static EtcdClient OfMain(ApiServerOptions options, TimeProvider time) =>
        new(OptionsOf(options, EtcdUrls.Parse("etcd-servers", options.EtcdServers)), time);

    /// <summary>By storage prefix.</summary>
    public static Dictionary<string, EtcdClient> OfOverrides(ApiServerOptions options, TimeProvider time) =>
        EtcdOverride
            .Parse(options.EtcdServersOverrides)
            .ToDictionary(entry => entry.Prefix, entry => new EtcdClient(OptionsOf(options, entry.Servers), time));

    private static EtcdOptions OptionsOf(ApiServerOptions options, IReadOnlyList<Uri> endpoints)
    {
        var tls =
            options.EtcdCaFile.Length + options.EtcdCertFile.Length > 0
                ? new EtcdTls(options.EtcdCaFile, options.EtcdCertFile, options.EtcdKeyFile)
                : null;
        foreach (var file in tls is null ? [] : (string[])[options.EtcdCaFile, options.EtcdCertFile, options.EtcdKeyFile])
            if (!File.Exists(file))
                throw new UsageException($"the etcd certificate file \"{file}\" cannot be read");
        return new EtcdOptions(endpoints)
        {
            Tls = tls,
            DecorateWatches = options.DecorateEtcdWatches,
            StartSpan = options.TracingConfigFile.Length == 0 ? null : method => Tracer.StartChild(method, ActivityKind.Client),
        }.ForServer();
    }
}
