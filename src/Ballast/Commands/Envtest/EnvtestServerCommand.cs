using System.CommandLine;
using System.Net;
using Ballast.ApiServer;
using Ballast.ApiServer.Server;
using Ballast.Client;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Flags;
using Ballast.ComponentBase.Serving;
using Ballast.ControllerManager;

namespace Ballast.Commands.Envtest;

/// <summary>What <c>ballast envtest --controllers</c> has as its <c>kube-apiserver</c>: envtest starts no third program.</summary>
internal static class EnvtestServerCommand
{
    public const string Name = "envtest-apiserver";

    public static Command Create()
    {
        var command = ComponentCommand.Create(Name, "kube-apiserver with the garbage collector and the namespace controller.", flags =>
        {
            var options = KubeApiServerCommand.DeclareFlags(flags);
            return (context, stop) => RunAsync(options(), context, stop);
        });
        command.Hidden = true;
        return command;
    }

    /// <summary>envtest keeps the keys of its CAs to itself, so the controllers get their certificate from one more CA.</summary>
    private static async Task<int> RunAsync(ApiServerOptions options, ComponentContext context, CancellationToken stop)
    {
        if (options.ClientCaFile.Length > 0 && !File.Exists(options.ClientCaFile))
            throw new UsageException($"--client-ca-file: \"{options.ClientCaFile}\" cannot be read");
        var folder = Directory.CreateTempSubdirectory("ballast-envtest-");
        try
        {
            using var authority = new ThrowawayAuthority();
            var bundle = Path.Combine(folder.FullName, "client-ca.crt");
            var theirs = options.ClientCaFile.Length > 0 ? await File.ReadAllTextAsync(options.ClientCaFile, stop) : "";
            await File.WriteAllTextAsync(bundle, $"{theirs}\n{authority.Own.Certificate}\n", stop);
            var user = authority.Client("system:kube-controller-manager", "system:masters");
            var kubeconfig = InlineKubeconfig.Create(
                Path.Combine(folder.FullName, "kubeconfig"),
                AddressOf(options),
                authority: null,
                user
            );
            var gates = FeatureGates.DefaultsOf(options.KubernetesVersion);
            var controllers = new ControllerSet(
                KnownControllers.Select(["garbagecollector", "namespace"], gates),
                new() { Gates = gates },
                kubeconfig,
                context
            )
            {
                // A suite that counts ServiceAccounts must find none of ours.
                UsesServiceAccounts = false,
            };
            return await KubeApiServerCommand.RunAsync(options with { ClientCaFile = bundle }, context, controllers.RunAsync, stop);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static Uri AddressOf(ApiServerOptions options)
    {
        var isAny = options.BindAddress.Equals(IPAddress.Any) || options.BindAddress.Equals(IPAddress.IPv6Any);
        return new($"https://{new IPEndPoint(isAny ? IPAddress.Loopback : options.BindAddress, options.SecurePort)}");
    }
}
