using Ballast.Admin.Setup;

namespace Ballast.Admin.Phases;

/// <summary>
/// The manifests of API server, controller manager and scheduler. The API server connects to this host's etcd member and those that can be
/// reached from here, or the external ones.
/// </summary>
internal sealed class ControlPlanePhase : IPhase
{
    private const string ApiServer = "kube-apiserver";

    private static readonly string[] Components = [ApiServer, "kube-controller-manager", "kube-scheduler"];

    public string Name => "control-plane";

    public string Title => "Write the manifests of the control plane";

    public IReadOnlyList<IPhase> Subphases { get; } =
    [
        .. Components.Select(component => new Subphase(
            component["kube-".Length..],
            $"Write the manifest of {component}",
            c => FilesOf(c, component),
            c => Write(c, component)
        )),
    ];

    public IEnumerable<string> Writes(PhaseContext context) => Components.SelectMany(c => FilesOf(context, c));

    public Task<string> RunAsync(PhaseContext context, CancellationToken cancel)
    {
        Write(context, only: null);
        return Task.FromResult("");
    }

    /// <summary>A machine cannot know what the other hosts run, and all API servers must agree.</summary>
    private static bool EnforcesBaseline(PhaseContext context) => context.Settings.RunsContainers || context.Neighbours is null;

    private static string[] FilesOf(PhaseContext context, string component) =>
        component == ApiServer && EnforcesBaseline(context)
            ? [context.Paths.AdmissionConfiguration, context.Paths.Manifest(component)]
            : [context.Paths.Manifest(component)];

    private static void Write(PhaseContext context, string? only)
    {
        if (only is null or ApiServer && EnforcesBaseline(context))
            PodSecurityDefaults.Ensure(context.Paths);
        context.Files.ControlPlane(context.EtcdUrls, only);
    }
}
