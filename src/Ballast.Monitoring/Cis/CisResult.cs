using System.Text.Json.Serialization;

namespace Ballast.Monitoring.Cis;

/// <summary>One check of the CIS Kubernetes Benchmark on one host.</summary>
/// <param name="Id">The benchmark's number, like <c>1.2.5</c>.</param>
/// <param name="Evidence">What was found.</param>
public sealed record CisResult(string Host, string Id, string Title, CisStatus Status, string Evidence)
{
    /// <summary>Why an exception is made; empty for other results.</summary>
    public string Reason { get; init; } = "";
}

[JsonConverter(typeof(JsonStringEnumConverter<CisStatus>))]
public enum CisStatus
{
    [JsonStringEnumMemberName("pass")]
    Pass,

    /// <summary>Not met, because that would cost availability.</summary>
    [JsonStringEnumMemberName("exception")]
    Exception,

    [JsonStringEnumMemberName("unknown")]
    Unknown,

    [JsonStringEnumMemberName("fail")]
    Fail,
}

/// <param name="Problems">Why hosts could not be checked.</param>
public sealed record CisReport(IReadOnlyList<CisResult> Results, IReadOnlyList<string> Problems)
{
    public string Benchmark { get; init; } = "cis-1.12";

    public bool Passed => Problems.Count == 0 && Results.All(result => result.Status <= CisStatus.Exception);
}
