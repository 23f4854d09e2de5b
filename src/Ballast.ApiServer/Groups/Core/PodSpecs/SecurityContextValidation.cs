using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Core;

internal static class SecurityContextValidation
{
    private const long MaxId = int.MaxValue;

    public static void CheckPod(Field context, Field spec)
    {
        if (context.IsEmpty)
            return;
        CheckWindows(context["windowsOptions"], spec);
        Id(context["runAsUser"]);
        Id(context["runAsGroup"]);
        Id(context["fsGroup"]);
        foreach (var group in context["supplementalGroups"].Items)
            Id(group);
        context["fsGroupChangePolicy"].OneOf("Always", "OnRootMismatch");
        context["supplementalGroupsPolicy"].OneOf("Merge", "Strict");
        context["seLinuxChangePolicy"].OneOf("MountOption", "Recursive");
        foreach (var sysctl in context["sysctls"].Items)
        {
            if (spec["hostNetwork"].IsTrue && sysctl["name"].Text.Split('.', '/') is ["net", _, ..])
                sysctl["name"].Invalid("may not be specified when 'hostNetwork' is true");
            if (
                sysctl["name"].Required() && (sysctl["name"].Text.Length > 253 || !sysctl["name"].Text.Split('.', '/').All(IsSysctlSegment))
            )
                sysctl["name"]
                    .Invalid(
                        "must have at most 253 characters and match regex "
                            + "^([a-z0-9]([-_a-z0-9]*[a-z0-9])?[\\./])*[a-z0-9]([-_a-z0-9]*[a-z0-9])?$"
                    );
        }
        context["sysctls"].UniqueItems("name");
        Seccomp(context["seccompProfile"]);
        Profile(context["appArmorProfile"], "AppArmor");
    }

    public static void CheckContainer(Field context, Field spec)
    {
        if (context.IsEmpty)
            return;
        CheckWindows(context["windowsOptions"], spec);
        Id(context["runAsUser"]);
        Id(context["runAsGroup"]);
        context["procMount"].OneOf("Default", "Unmasked");
        Seccomp(context["seccompProfile"]);
        Profile(context["appArmorProfile"], "AppArmor");
        var escalation = context["allowPrivilegeEscalation"];
        if (!escalation.IsPresent || escalation.IsTrue)
            return;
        if (context["privileged"].IsTrue)
            context.Invalid("cannot set `allowPrivilegeEscalation` to false and `privileged` to true");
        if (context["capabilities"]["add"].Items.Any(c => c.Text == "CAP_SYS_ADMIN"))
            context.Invalid("cannot set `allowPrivilegeEscalation` to false and `capabilities.Add` CAP_SYS_ADMIN");
    }

    private static void CheckWindows(Field options, Field spec)
    {
        if (!options.IsPresent)
            return;
        options["gmsaCredentialSpecName"].DnsSubdomain();
        foreach (var field in (ReadOnlySpan<string>)["gmsaCredentialSpec", "runAsUserName"])
        {
            if (options[field] is { IsPresent: true, IsEmpty: true } empty)
                empty.Invalid($"{field} cannot be an empty string");
        }
        if (options["hostProcess"].IsTrue && !spec["hostNetwork"].IsTrue)
            spec["hostNetwork"].InvalidAsAWhole("hostNetwork must be true if pod contains any hostProcess containers");
    }

    private static bool IsSysctlSegment(string segment) =>
        segment is not ([] or ['-' or '_', ..] or [.., '-' or '_'])
        && segment.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c is '-' or '_');

    private static void Id(Field id)
    {
        if (id.Number is < 0 or > MaxId)
            id.Invalid("must be between 0 and 2147483647, inclusive");
    }

    private static void Seccomp(Field profile)
    {
        Profile(profile, "seccomp");
        ContainerValidation.LocalPath(profile["localhostProfile"]);
    }

    private static void Profile(Field profile, string kind)
    {
        if (!profile.IsPresent)
            return;
        profile["type"].RequiredOneOf("Localhost", "RuntimeDefault", "Unconfined");
        var local = profile["localhostProfile"];
        if (profile["type"].Text == "Localhost")
            local.Required($"must be set when {kind} type is Localhost");
        else if (local.IsPresent)
            local.Invalid($"can only be set when {kind} type is Localhost");
    }
}
