using System.Globalization;
using Wire = global::Cri.V1;

namespace Ballast.Kubelet.Runtimes.Cri;

/// <summary>Converts what the runtime reports to the kubelet's own types.</summary>
internal static class CriStatuses
{
    public static PodSandbox SandboxOf(string id, Wire.PodSandboxStatus status, CriSettings settings)
    {
        var name = status.Metadata.Name;
        var ns = status.Metadata.Namespace;
        var uid = status.Metadata.Uid;
        var usesNodeNetwork = status.Linux?.Namespaces?.Options?.Network == Wire.NamespaceMode.Node;
        var grace =
            status.Annotations.TryGetValue(CriLabels.GracePeriod, out var text)
            && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds)
                ? TimeSpan.FromSeconds(seconds)
                : TimeSpan.Zero;
        var addresses = usesNodeNetwork ? [settings.NodeIP] : CriAddresses.Of(status.Network, settings.NodeIP);
        return new PodSandbox(
            id,
            new PodSandboxConfig(
                uid,
                ns,
                name,
                settings.LogDirectory(ns, name, uid),
                grace,
                status.Annotations.TryGetValue(CriLabels.Source, out var source) && source == CriLabels.SourceFile,
                usesNodeNetwork,
                PreferredIP: null
            )
            {
                Attempt = (int)status.Metadata.Attempt,
                RuntimeHandler = status.RuntimeHandler,
            },
            addresses.FirstOrDefault(""),
            Time(status.CreatedAt),
            status.State == Wire.PodSandboxState.SandboxReady
        )
        {
            SecondaryIP = addresses.ElementAtOrDefault(1),
        };
    }

    public static Container ContainerOf(Wire.ContainerStatus status, string sandboxId)
    {
        var annotations = status.Annotations;
        var config = new ContainerConfig(
            status.Metadata.Name,
            (int)status.Metadata.Attempt,
            status.Image?.Image ?? "",
            [],
            new Dictionary<string, string>(),
            null,
            annotations.TryGetValue(CriLabels.Hash, out var hash) ? hash : "",
            [],
            new Dictionary<string, string>()
        )
        {
            Round =
                annotations.TryGetValue(CriLabels.Round, out var text) && int.TryParse(text, CultureInfo.InvariantCulture, out var round)
                    ? round
                    : 0,
        };
        var container = new Container(
            status.Id,
            sandboxId,
            status.Labels[CriLabels.PodUid],
            config,
            StateOf(status.State),
            Time(status.CreatedAt),
            status.StartedAt > 0 ? Time(status.StartedAt) : null,
            status.FinishedAt > 0 ? Time(status.FinishedAt) : null,
            status.ExitCode,
            Reason: status.Reason,
            Message: status.State == Wire.ContainerState.ContainerExited ? TerminationMessage.Of(status) : status.Message
        )
        {
            ImageID = status.ImageRef,
            User = status.User?.Linux is { } user
                ? new()
                {
                    Uid = user.Uid,
                    Gid = user.Gid,
                    SupplementalGroups = user.SupplementalGroups.Count > 0 ? [.. user.SupplementalGroups] : null,
                }
                : null,
            RecursiveReadOnlyPaths = [.. status.Mounts.Where(m => m.RecursiveReadOnly).Select(m => m.ContainerPath)],
        };
        return status.State == Wire.ContainerState.ContainerUnknown ? container.AsLost() : container;
    }

    /// <summary>The runtime reports no exit of a container in an unknown state, so there is none to wait for.</summary>
    public static ContainerState StateOf(Wire.ContainerState state) =>
        state switch
        {
            Wire.ContainerState.ContainerCreated => ContainerState.Created,
            Wire.ContainerState.ContainerRunning => ContainerState.Running,
            _ => ContainerState.Exited,
        };

    public static RuntimeFeatures FeaturesOf(Wire.StatusResponse status) =>
        new(
            [
                .. status
                    .RuntimeHandlers.OrderBy(h => h.Name, StringComparer.Ordinal)
                    .Select(h => new RuntimeHandler(
                        h.Name,
                        h.Features?.RecursiveReadOnlyMounts == true,
                        h.Features?.UserNamespaces == true
                    )),
            ],
            status.Features?.SupplementalGroupsPolicy == true
        );

    private static DateTimeOffset Time(long nanoseconds) => DateTimeOffset.UnixEpoch.AddTicks(nanoseconds / TimeSpan.NanosecondsPerTick);
}
