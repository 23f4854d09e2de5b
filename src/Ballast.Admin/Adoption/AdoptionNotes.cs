using Ballast.Admin.Phases.Preflight;

namespace Ballast.Admin.Adoption;

/// <summary>Collects what the checks find, so that one run names it all.</summary>
/// <param name="ignored">Checks whose failure is only a warning.</param>
internal sealed class AdoptionNotes(IReadOnlyList<string> ignored)
{
    public const string Flags = "Flags";
    public const string KubernetesVersion = "KubernetesVersion";

    private readonly HashSet<string> _ignorable = [];

    public List<AdoptedSetting> Settings { get; } = [];

    public List<PreflightFinding> Findings { get; } = [];

    public void Note(string component, string setting, SettingOutcome outcome, string detail = "") =>
        Settings.Add(new(component, setting, outcome, detail));

    public void Warn(string check, string sentence) => Findings.Add(new(check, false, sentence));

    /// <summary>An error that the operator may accept.</summary>
    public void Object(string check, string sentence)
    {
        _ignorable.Add(check);
        Findings.Add(new(check, !ignored.Contains(check, StringComparer.OrdinalIgnoreCase) && !ignored.Contains("all"), sentence));
    }

    /// <summary>An error that cannot be ignored: the host would not work.</summary>
    public void Refuse(string check, string sentence) => Findings.Add(new(check, true, sentence));

    /// <exception cref="ClusterException">There is an error.</exception>
    public void ThrowIfRefused()
    {
        if (Findings.FindAll(finding => finding.IsError) is not [_, ..] errors)
            return;
        var checks = errors.Select(error => error.Check).Distinct().ToList();
        throw new ClusterException($"nothing was changed:{string.Concat(errors.Select(error => $"\n  [{error.Check}] {error.Sentence}"))}")
        {
            Hint = checks.TrueForAll(_ignorable.Contains)
                ? $"fix that, or accept it with --ignore-preflight-errors {string.Join(',', checks)}"
                : null,
        };
    }
}
