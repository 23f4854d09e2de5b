using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission.Plugins.PodSecurity;

/// <summary>Refuses wrong pod security labels, and tells whoever tightens a namespace's level which of its pods break it.</summary>
internal sealed class NamespaceLabelCheck(PodSecurityConfiguration configuration, AdmissionObjects objects, TimeProvider time)
{
    private const int MaxPods = 3000;
    private static readonly TimeSpan MaxTime = TimeSpan.FromSeconds(1);

    public async ValueTask ValidateAsync(AdmissionAttributes write, CancellationToken cancel)
    {
        var errors = new List<FieldError>();
        var oldErrors = new List<FieldError>();
        var labels = write.Document!.Labels;
        var policy = configuration.Defaults.WithLabels(key => labels?.StringAt(key), errors);
        var old = configuration.Defaults.WithLabels(key => write.Old?.Labels?.StringAt(key), oldErrors).Enforced;
        if (errors.Count > 0 && !errors.SequenceEqual(oldErrors))
            throw StatusException.Invalid(new GroupKind("", "Namespace"), write.Name, errors);

        var enforce = policy.Enforced;
        if (
            write.Old is not null
            && (enforce.Level == SecurityLevel.Privileged || (enforce.Minor == old.Minor && enforce.Level <= old.Level))
        )
            return;
        if (configuration.Exemptions.Namespaces.Contains(write.Name))
        {
            var ignored = string.Join(
                ", ",
                from mode in policy.Modes
                let label = PodSecurityPolicy.Prefix + mode.Mode
                where mode.Standard.Level != SecurityLevel.Privileged && (labels.Has(label) || labels.Has(label + "-version"))
                select $"{mode.Mode}={mode.Standard}"
            );
            if (ignored.Length > 0 && policy != configuration.Defaults)
                write.Request.Warnings.Add(
                    $"namespace \"{write.Name}\" is exempt from Pod Security, and the policy ({ignored}) will be ignored"
                );
        }
        else if (write.Old is not null)
            await WarnOfExistingPodsAsync(write.Name, enforce, write.Request.Warnings, cancel);
    }

    private async Task WarnOfExistingPodsAsync(string ns, Standard standard, ICollection<string> warnings, CancellationToken cancel)
    {
        var pods = await objects.ListStoredAsync(new("", "pods"), ns, cancel);
        var started = time.GetTimestamp();
        var results = pods.Take(MaxPods)
            .TakeWhile((_, i) => i == 0 || time.GetElapsedTime(started) < MaxTime)
            .Select(stored => stored.ToDocument())
            .Select(pod =>
                (
                    pod.Name,
                    Reasons: configuration.Exemptions.RuntimeClasses.Contains(pod.Text("spec", "runtimeClassName"))
                        ? ""
                        : string.Join(", ", new CheckedPod(pod, standard.AsOf(objects.Version)).Violations().Select(v => v.Reason))
                )
            )
            .ToList();
        if (results.Count < pods.Count)
            warnings.Add($"new PodSecurity enforce level only checked against the first {results.Count} of {pods.Count} existing pods");

        var violators = results.Where(r => r.Reasons.Length > 0).ToLookup(r => r.Reasons, r => r.Name);
        if (violators.Count > 0)
            warnings.Add($"existing pods in namespace \"{ns}\" violate the new PodSecurity enforce level \"{standard}\"");
        foreach (var alike in violators)
        {
            var others = alike.Count() - 1;
            warnings.Add($"{alike.First()}{(others == 0 ? "" : $" (and {others} other {Offenders.Plural("pod", others)})")}: {alike.Key}");
        }
    }
}
