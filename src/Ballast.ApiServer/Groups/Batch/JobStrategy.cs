using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Groups.Apps;
using Ballast.ApiServer.Groups.Core;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Batch;

internal sealed class JobStrategy : ResourceStrategy
{
    private const string Prefix = "batch.kubernetes.io/";

    /// <summary>The labels that jobs got from their templates. Equal labels that a client sent do not gain the generated ones.</summary>
    private static readonly ConditionalWeakTable<JsonNode, JsonObject> InheritedLabels = [];

    /// <summary>The template fields that are mutable while a job is suspended, beside its nodes and its containers' resources.</summary>
    private static readonly string[] Placement = ["tolerations", "schedulingGates"];

    public JobStrategy() => DefaultPropagationPolicy = "Orphan";

    public override void Default(JsonObject document)
    {
        if (document["spec"] is not JsonObject spec)
            return;
        if (spec["completions"] is null && spec["parallelism"] is null)
            spec["completions"] = 1;
        spec.SetDefault("parallelism", 1);
        spec.SetDefault("backoffLimit", spec.Has("backoffLimitPerIndex") ? int.MaxValue : 6);
        spec.SetDefault("completionMode", "NonIndexed");
        spec.SetDefault("suspend", false);
        spec.SetDefault("manualSelector", false);
        InheritLabels(document);
        spec.SetDefault("podReplacementPolicy", spec.Has("podFailurePolicy") ? "Failed" : "TerminatingOrFailed");
        DefaultPods(spec);
    }

    /// <summary>The defaults that a CronJob's template gets too.</summary>
    public static void DefaultPods(JsonObject? spec)
    {
        PodSpecDefaults.ApplyToTemplate(spec.Object("template"));
        foreach (var pattern in spec.Objects("podFailurePolicy", "rules").SelectMany(rule => rule.Objects("onPodConditions")))
        {
            if (pattern.Text("status").Length == 0)
                pattern["status"] = "True";
        }
    }

    public override void PrepareForName(JsonObject document)
    {
        if (document["spec"] is not JsonObject spec || spec.BoolAt("manualSelector") == true)
            return;
        SelectByUid(spec, document.Name, document.Uid);
        // A job without labels gets those of its pods, and gets them again if its generated name was taken.
        if (
            document.Labels is not { } own
            || InheritedLabels.TryGetValue(own, out _)
            || own.StringAt(Prefix + "controller-uid") == document.Uid
        )
            document.Metadata["labels"] = spec.Node("template", "metadata", "labels")!.DeepClone();
    }

    protected override IEnumerable<string> Warn(Field document) => Warn(document, document["spec"]);

    /// <summary>Also for a CronJob, with the spec of its template.</summary>
    public static IEnumerable<string> Warn(Field document, Field spec)
    {
        var warnings = PodWarnings.OfWorkload(document, spec["template"]);
        return spec["completionMode"].Text == "Indexed" && spec["completions"].Number > 100_000 && spec["parallelism"].Number > 10_000
            ? warnings.Append(
                $"{spec.Path}: In Indexed Jobs with a number of completions higher than 10^5 and a parallelism higher than 10^4, "
                    + "Kubernetes might not be able to track completedIndexes when a big number of indexes fail"
            )
            : warnings;
    }

    protected override void Check(Field document)
    {
        var spec = document["spec"];
        JobSpecValidation.Check(spec);
        CheckHostnames(document);
        spec["selector"].Required();
        spec["selector"].LabelSelector();
        if (
            !spec["manualSelector"].IsTrue
            && spec["selector"]["matchLabels"].Object is { } labels
            && !AreGenerated(labels, document.Object!)
        )
        {
            spec["selector"].Invalid("`selector` not auto-generated");
        }
        WorkloadValidation.CheckTemplate(spec["template"], spec["selector"].Object);
    }

    protected override void CheckUpdate(Field document, JsonObject old)
    {
        Check(document);
        var spec = document["spec"];
        var before = old.Object("spec");
        CheckCompletionsUnchanged(spec, before);
        foreach (
            var field in (ReadOnlySpan<string>)
                ["selector", "completionMode", "podFailurePolicy", "backoffLimitPerIndex", "managedBy", "successPolicy"]
        )
            spec[field].Immutable(before.Node(field));
        CheckTemplateUnchanged(spec["template"], old);
    }

    /// <summary>A job from before Kubernetes 1.27 selects by the label without the prefix.</summary>
    private static bool AreGenerated(JsonObject labels, JsonObject job) =>
        (labels.Has(Prefix + "controller-uid") || labels.Has("controller-uid"))
        && labels.All(label =>
            label.Key switch
            {
                "controller-uid" or Prefix + "controller-uid" => labels.Text(label.Key) == job.Uid,
                "job-name" or Prefix + "job-name" => labels.Text(label.Key) == job.Name,
                _ => false,
            }
        );

    /// <summary>As upstream, only a job that comes with a name also gains the labels that are generated for its pods.</summary>
    private static void InheritLabels(JsonObject job)
    {
        if (job.Object("spec", "template", "metadata", "labels") is not { } labels || job.Labels is { Count: > 0 })
            return;
        var inherited = job.Metadata["labels"] = labels.DeepClone();
        if (job.Name.Length > 0)
            InheritedLabels.Add(inherited, labels);
    }

    /// <summary>The pods of an indexed job get the job's name and their index as their host's name.</summary>
    private static void CheckHostnames(Field document)
    {
        var name = document["metadata"]["name"];
        var completions = document["spec"]["completions"].Number;
        if (document["spec"]["completionMode"].Text != "Indexed" || completions is not > 0)
            return;
        var last = $"{name.Text}-{completions - 1}";
        if (NameRules.DnsLabel(last).Any())
            name.Invalid($"will not able to create pod with invalid DNS label: {last}");
    }

    /// <summary>An indexed job may be resized if completions and parallelism change together.</summary>
    private static void CheckCompletionsUnchanged(Field spec, JsonObject? before)
    {
        var completions = spec["completions"];
        if (spec["completionMode"].Text != "Indexed")
            completions.Immutable(before.Node("completions"));
        else if (
            completions.IsPresent
            && completions.Number != before.Long("completions")
            && completions.Number != spec["parallelism"].Number
        )
            completions.Invalid("can only be modified in tandem with spec.parallelism");
    }

    /// <summary>Ties the job to its own pods, and no others, by its uid.</summary>
    private static void SelectByUid(JsonObject spec, string name, string uid)
    {
        var labels = spec.ObjectAt("template").ObjectAt("metadata").ObjectAt("labels");
        foreach (var (key, value) in (ReadOnlySpan<(string, string)>)[("controller-uid", uid), ("job-name", name)])
        {
            labels[key] = value;
            labels[Prefix + key] = value;
        }
        spec.ObjectAt("selector").ObjectAt("matchLabels")[Prefix + "controller-uid"] = uid;
    }

    private static void CheckTemplateUnchanged(Field template, JsonObject old)
    {
        if (old.Object("spec", "template") is not { } before)
            return;
        var now = template.Object?.DeepClone().AsObject() ?? [];
        if (IsAtRest(old) && now.Object("spec") is { } spec && before.Object("spec") is { } specBefore)
        {
            NodeChoice.CarryOver(spec, specBefore);
            foreach (var field in Placement)
                spec.CarryOver(field, specBefore);
            foreach (var list in (ReadOnlySpan<string>)["containers", "initContainers"])
            foreach (var (container, containerBefore) in spec.Objects(list).Zip(specBefore.Objects(list)))
                container.CarryOver("resources", containerBefore);
            now.CarryOver("metadata", before);
            template = template["spec"];
        }
        if (!JsonNode.DeepEquals(now, before))
            template.Add(FieldError.Invalid(template.Path, template.Value, "field is immutable"));
    }

    /// <summary>Suspended, and without pods: it never started, or the controller has stopped it.</summary>
    private static bool IsAtRest(JsonObject job) =>
        job.Bool("spec", "suspend") == true
        && (!job.Has("status", "startTime") || job.Condition("Suspended").Text("status") == "True")
        && job.Long("status", "active") is null or 0;
}
