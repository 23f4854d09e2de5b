using System.CommandLine;
using Ballast.Admin;
using Ballast.Admin.Setup;
using Ballast.ApiMachinery.Serialization;
using Ballast.ApiServer.Bootstrap;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Commands;

/// <summary><c>ballast rbac reconcile</c>.</summary>
internal static class RbacCommand
{
    public static Command Create() => new("rbac", "Manage the permissions of the cluster's own components.") { Reconcile() };

    private static Command Reconcile()
    {
        var command = new Command(
            "reconcile",
            "Recreate the deleted ClusterRoleBindings of Kubernetes and of Ballast, also if admin.conf is locked out."
        ).WithExamples("ballast rbac reconcile --dry-run", "ballast rbac reconcile -f cluster.yaml");
        var cluster = new HostSetSelection(command);
        var dryRun = InitCommand.DryRunOption();
        command.Options.Add(dryRun);
        command.OnRun(
            (result, cancel) =>
                ApiFailures.TranslateAsync(async () =>
                {
                    var usual = cluster.Of(result).StatusSource.Kubeconfig;
                    var superAdmin = Path.Combine(Path.GetDirectoryName(usual)!, "super-admin.conf");
                    using var api = ClientFactory.Create(File.Exists(superAdmin) ? superAdmin : usual, "ballast");
                    var defaults = DefaultHooks.ClusterRoleBindings.Select(binding =>
                        JsonCodec.Api.Deserialize<V1ClusterRoleBinding>(binding.Document.ToJsonString())!
                    );
                    var missing = await MissingBindings.FindAsync(api, cancel);
                    var names = await missing.RestoreAsync(api, defaults, result.GetValue(dryRun), cancel);
                    var done = result.GetValue(dryRun) ? "created (dry run)" : "created";
                    Output.WriteLines(names.Select(name => $"clusterrolebinding/{name} {done}").DefaultIfEmpty("No binding is missing."));
                    return 0;
                })
        );
        return command.WithFileOnAnyControlPlane();
    }
}
