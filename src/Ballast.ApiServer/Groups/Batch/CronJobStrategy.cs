using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Groups.Core;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;
using Ballast.ComponentBase.Flags;
using Cronos;
using NodaTime.TimeZones;

namespace Ballast.ApiServer.Groups.Batch;

internal sealed class CronJobStrategy : ResourceStrategy
{
    /// <summary>The controller appends 11 characters to make the jobs' names.</summary>
    private const int MaxNameLength = 63 - 11;

    public override void Default(JsonObject document)
    {
        if (document["spec"] is not JsonObject spec)
            return;
        spec.SetDefault("concurrencyPolicy", "Allow");
        spec.SetDefault("suspend", false);
        spec.SetDefault("successfulJobsHistoryLimit", 3);
        spec.SetDefault("failedJobsHistoryLimit", 1);
        JobStrategy.DefaultPods(spec.Object("jobTemplate", "spec"));
    }

    protected override IEnumerable<string> Warn(Field document) => JobStrategy.Warn(document, document["spec"]["jobTemplate"]["spec"]);

    protected override void Check(Field document) => Check(document, null);

    protected override void CheckUpdate(Field document, JsonObject old) => Check(document, old);

    /// <remarks>A stored zone, in its field or in the schedule, stays valid: otherwise its CronJob could not even be suspended.</remarks>
    private static void Check(Field document, JsonObject? old)
    {
        var spec = document["spec"];
        if (document["metadata"]["name"].Text.Length > MaxNameLength)
            document["metadata"]["name"].Invalid($"must be no more than {MaxNameLength} characters");
        if (spec["schedule"].Required() && spec["schedule"].Text != old?.Text("spec", "schedule"))
            CheckSchedule(spec["schedule"]);
        if (spec["timeZone"].IsPresent && (spec["timeZone"].IsEmpty || spec["timeZone"].Text != old?.Text("spec", "timeZone")))
            CheckTimeZone(spec["timeZone"]);
        spec["startingDeadlineSeconds"].NonNegative();
        spec["concurrencyPolicy"].RequiredOneOf("Allow", "Forbid", "Replace");
        spec["successfulJobsHistoryLimit"].NonNegative();
        spec["failedJobsHistoryLimit"].NonNegative();
        JobSpecValidation.Check(spec["jobTemplate"]["spec"]);
        PodSpecValidation.CheckTemplate(spec["jobTemplate"]["spec"]["template"]);
        var selector = spec["jobTemplate"]["spec"]["selector"];
        var manual = spec["jobTemplate"]["spec"]["manualSelector"];
        if (selector.IsPresent)
            selector.Invalid("`selector` will be auto-generated");
        if (manual.IsTrue)
            manual.Add(FieldError.NotSupported(manual.Path, true, "nil", "false"));
    }

    private static void CheckSchedule(Field schedule)
    {
        if (schedule.Text.Contains("TZ", StringComparison.Ordinal))
        {
            schedule.Invalid("cannot use TZ or CRON_TZ in schedule, use timeZone field instead");
            return;
        }
        if (schedule.Text.StartsWith("@every ", StringComparison.Ordinal))
        {
            if (!GoDuration.TryParse(schedule.Text["@every ".Length..], out _))
                schedule.Invalid($"failed to parse duration {schedule.Text}");
            return;
        }
        try
        {
            CronExpression.Parse(CronText.Normalize(schedule.Text));
        }
        catch (FormatException problem)
        {
            schedule.Invalid(problem.Message);
        }
    }

    private static void CheckTimeZone(Field zone)
    {
        if (zone.IsEmpty)
            zone.Invalid("timeZone must be nil or non-empty string");
        else if (zone.Text.Equals("Local", StringComparison.OrdinalIgnoreCase))
            zone.Invalid("timeZone must be an explicit time zone as defined in https://www.iana.org/time-zones");
        else if (!TzdbDateTimeZoneSource.Default.CanonicalIdMap.ContainsKey(zone.Text))
            zone.Invalid($"unknown time zone {zone.Text}");
    }
}
