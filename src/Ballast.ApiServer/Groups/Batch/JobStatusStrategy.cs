using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Batch;

/// <summary>Whichever controller manages a Job, it ends once and in one way (KEP-4368).</summary>
internal sealed class JobStatusStrategy(IResourceStrategy main)
    : CountsStatusStrategy(main, ["active", "succeeded", "failed", "ready", "terminating"])
{
    private static readonly (string Final, string Interim)[] Outcomes = [("Complete", "SuccessCriteriaMet"), ("Failed", "FailureTarget")];

    protected override void Check(Field document)
    {
        base.Check(document);
        var job = document.Object!;
        var status = document["status"];
        CheckConditions(job, status["conditions"]);
        CheckCompletionTime(job, status["completionTime"]);
        CheckIndexes(job, status["completedIndexes"], status["failedIndexes"]);
        var seen = new HashSet<string>();
        foreach (var uid in Uncounted(status))
        {
            if (uid.IsEmpty)
                uid.Invalid("must not be empty");
            else if (!seen.Add(uid.Text))
                uid.Duplicate();
        }
        if (status["ready"].Number > status["active"].OrZero().Number)
            status["ready"].Invalid("cannot set more ready pods than active");
        if (Is(job, "Complete") || Is(job, "Failed"))
            CheckFinished(job, status);
    }

    protected override void CheckUpdate(Field document, JsonObject old)
    {
        base.CheckUpdate(document, old);
        var job = document.Object!;
        var status = document["status"];
        foreach (var type in Outcomes.SelectMany(o => new[] { o.Final, o.Interim }).Where(type => Is(old, type) && !Is(job, type)))
            status["conditions"].InvalidAsAWhole($"cannot disable the terminal {type}=True condition");
        foreach (var counter in MayLoseIndexes(old) ? ["failed"] : (string[])["failed", "succeeded"])
        {
            if (status[counter].OrZero() is var count && count.Number < old.Long("status", counter))
                count.Invalid($"cannot decrease the {counter} counter");
        }
        if (Is(old, "Complete") && HasChanged("completionTime"))
            status["completionTime"].Invalid("field is immutable");
        var isResuming = Is(old, "Suspended") && (HasOwnController(job) || job.Condition("Suspended").Text("status") == "False");
        if (HasChanged("startTime") && job.Bool("spec", "suspend") != true && !isResuming)
            status["startTime"].Invalid("field is immutable for unsuspended job once set");

        bool HasChanged(string time) => SecondsOf(old, time) is { } before && SecondsOf(job, time) != before;
    }

    private static void CheckConditions(JsonObject job, Field conditions)
    {
        foreach (var success in (ReadOnlySpan<string>)["Complete", "SuccessCriteriaMet"])
        foreach (var failure in (ReadOnlySpan<string>)["Failed", "FailureTarget"])
            if (Is(job, success) && Is(job, failure))
                conditions.InvalidAsAWhole($"cannot set {success}=True and {failure}=true conditions");
        foreach (var (final, interim) in Outcomes.Where(outcome => Is(job, outcome.Final) && !Is(job, outcome.Interim)))
            conditions.InvalidAsAWhole($"cannot set {final}=True condition without the {interim}=true condition");
    }

    private static void CheckCompletionTime(JsonObject job, Field time)
    {
        if (Is(job, "Complete"))
            time.Required("completionTime is required for Complete jobs");
        else if (time.IsPresent)
            time.Invalid("cannot set completionTime when there is no Complete=True condition");
        if (SecondsOf(job, "completionTime") < SecondsOf(job, "startTime"))
            time.Invalid("must be equal to or after `startTime`");
    }

    private static void CheckFinished(JsonObject job, Field status)
    {
        foreach (var count in (ReadOnlySpan<string>)["active", "terminating"])
            if (status[count].Number > 0)
                status[count].Invalid($"{count}>0 is invalid for finished job");
        if (Uncounted(status).Any())
            status["uncountedTerminatedPods"].Invalid("must be empty for finished job");
        if (job.Bool("spec", "suspend") != true || (job.Long("spec", "completions") != 0 && !HasOwnController(job)))
            status["startTime"].Required("startTime is required for finished job");
    }

    private static void CheckIndexes(JsonObject job, Field completed, Field failed)
    {
        if (!completed.IsEmpty && job.Text("spec", "completionMode") != "Indexed")
            completed.Invalid("cannot set non-empty completedIndexes when non-indexed completion mode");
        if (failed.IsPresent && !job.Has("spec", "backoffLimitPerIndex"))
            failed.Invalid("cannot set non-null failedIndexes when backoffLimitPerIndex is null");
        var completions = job.Long("spec", "completions") ?? long.MaxValue;
        if (CompletionIndexes.Read(completed.Text, completions, out var successes) is { } ofCompleted)
            completed.Invalid($"error parsing completedIndexes: {ofCompleted}");
        if (CompletionIndexes.Read(failed.Text, completions, out var failures) is { } ofFailed)
            failed.Invalid($"error parsing failedIndexes: {ofFailed}");
        if (HasOwnController(job))
            return;
        var all = successes.Concat(failures).Order().ToList();
        foreach (var (first, _) in all.Skip(1).Where((range, i) => range.First <= all[i].Last).Take(1))
            failed.Invalid($"failedIndexes and completedIndexes overlap at index: {first}");
    }

    /// <summary>An indexed Job that can shrink, or has shrunk since its last status.</summary>
    private static bool MayLoseIndexes(JsonObject job) =>
        job.Text("spec", "completionMode") == "Indexed"
        && job.Long("spec", "completions") is { } completions
        && (
            completions == job.Long("spec", "parallelism")
            || CompletionIndexes.Read(job.Text("status", "completedIndexes"), completions, out _) is not null
        );

    /// <summary>It also ends a Job that is suspended or just resumed, and counts both pods of an index that had two.</summary>
    private static bool HasOwnController(JsonObject job) => job.Text("spec", "managedBy") is "" or "kubernetes.io/job-controller";

    private static IEnumerable<Field> Uncounted(Field status) =>
        status["uncountedTerminatedPods"]["succeeded"].Items.Concat(status["uncountedTerminatedPods"]["failed"].Items);

    private static bool Is(JsonObject job, string type) =>
        job.Objects("status", "conditions").Any(condition => condition.Text("type") == type && condition.Text("status") == "True");

    private static long? SecondsOf(JsonObject job, string field) =>
        KubernetesTime.TryParse(job.Text("status", field), out var time) ? time.ToUnixTimeSeconds() : null;
}
