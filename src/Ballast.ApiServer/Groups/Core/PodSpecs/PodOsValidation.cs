using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Core;

/// <summary>A pod that names its operating system has no settings of the other one. PodSecurity relies on that (KEP-2802).</summary>
internal static class PodOsValidation
{
    public static void Check(Field spec)
    {
        var os = spec["os"]["name"];
        os.OneOf("linux", "windows");
        if (os.Text == "linux")
            Forbid(
                ContainerContexts(spec).Prepend(spec["securityContext"]).Select(context => context["windowsOptions"]),
                "windows options cannot be set for a linux pod"
            );
        else if (os.Text == "windows")
            Forbid(
                LinuxFieldsOfPod(spec, spec["securityContext"]).Concat(ContainerContexts(spec).SelectMany(LinuxFieldsOfContainer)),
                "cannot be set for a windows pod"
            );
    }

    /// <summary>All containers of a pod are processes of a Windows host, or none is.</summary>
    public static void CheckHostProcess(Field spec)
    {
        var ofPod = spec["securityContext"]["windowsOptions"]["hostProcess"];
        var all = 0;
        var onHost = 0;
        foreach (var context in ContainerContexts(spec))
        {
            var own = context["windowsOptions"]["hostProcess"];
            if (own.IsPresent && ofPod.IsPresent && own.IsTrue != ofPod.IsTrue)
                own.Invalid($"pod hostProcess value must be identical if both are specified, was {ofPod.Value}");
            all++;
            if (own.IsPresent ? own.IsTrue : ofPod.IsTrue)
                onHost++;
        }
        if (onHost > 0 && onHost < all)
            spec.InvalidAsAWhole("If pod contains any hostProcess containers then all containers must be HostProcess containers");
    }

    private static Field[] LinuxFieldsOfPod(Field spec, Field context) =>
        [
            context["appArmorProfile"],
            context["seLinuxOptions"],
            spec["hostUsers"],
            spec["hostPID"],
            spec["hostIPC"],
            context["seccompProfile"],
            context["fsGroup"],
            context["fsGroupChangePolicy"],
            context["sysctls"],
            spec["shareProcessNamespace"],
            context["runAsUser"],
            context["runAsGroup"],
            context["supplementalGroups"],
            context["supplementalGroupsPolicy"],
            context["seLinuxChangePolicy"],
        ];

    private static Field[] LinuxFieldsOfContainer(Field context) =>
        [
            context["appArmorProfile"],
            context["seLinuxOptions"],
            context["seccompProfile"],
            context["capabilities"],
            context["readOnlyRootFilesystem"],
            context["privileged"],
            context["allowPrivilegeEscalation"],
            context["procMount"],
            context["runAsUser"],
            context["runAsGroup"],
        ];

    private static IEnumerable<Field> ContainerContexts(Field spec) => ContainerValidation.AllIn(spec).Select(c => c["securityContext"]);

    private static void Forbid(IEnumerable<Field> fields, string why)
    {
        foreach (var field in fields.Where(field => field.IsPresent))
            field.Forbidden(why);
    }
}
