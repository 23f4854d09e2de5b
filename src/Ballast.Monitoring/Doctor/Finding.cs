using System.Text.Json.Serialization;
using Ballast.Admin.Status;

namespace Ballast.Monitoring.Doctor;

/// <summary>How bad a finding is, in rising order.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<Severity>))]
public enum Severity
{
    Ok,

    /// <summary>A common default or a legitimate choice that production clusters should reconsider.</summary>
    /// <remarks>Never a warning, because a tool that fails on every new cluster gets ignored.</remarks>
    Advice,

    /// <summary>The check could not see what it needs.</summary>
    Unknown,

    /// <summary>Something is broken, or will hurt at the next failure, drain or upgrade.</summary>
    Warning,

    /// <summary>The cluster is down, about to go down, or open to anyone.</summary>
    Critical,
}

/// <param name="Severity">How bad it is.</param>
/// <param name="Summary">What was found.</param>
/// <param name="Evidence">What shows it; empty if the summary says it all.</param>
/// <param name="Command">What to type; empty if there is nothing to do.</param>
public sealed record Finding(Severity Severity, string Summary, string Evidence = "", string Command = "")
{
    /// <summary>The name of the check that found it.</summary>
    [JsonPropertyOrder(-1)]
    public string Check { get; init; } = "";

    /// <summary>It says only that the files of other hosts could not be seen.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsOfOtherHosts { get; init; }

    public static Finding Of(Problem problem)
    {
        var severity =
            problem.IsCritical ? Severity.Critical
            : problem.IsUnknown ? Severity.Unknown
            : Severity.Warning;
        return new(severity, problem.Summary, problem.Evidence, problem.Command) { Check = problem.Check };
    }
}
