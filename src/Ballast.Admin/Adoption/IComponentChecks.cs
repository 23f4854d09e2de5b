namespace Ballast.Admin.Adoption;

/// <summary>What Ballast's components would say of their flags. The executable has them all.</summary>
public interface IComponentChecks
{
    /// <param name="component"><c>kube-apiserver</c>.</param>
    /// <param name="flag">Without the dashes.</param>
    /// <returns>Null if the component has no such flag.</returns>
    string? HelpOf(string component, string flag);

    /// <summary>Reads the flags as the component does, and starts nothing.</summary>
    /// <param name="command">The component and its flags.</param>
    /// <param name="configuration">The text that <c>--config</c> will have; null for the file as it is.</param>
    /// <returns>Why it would not start, or null; and its warnings.</returns>
    Task<(string? Problem, IReadOnlyList<string> Warnings)> CheckAsync(IReadOnlyList<string> command, string? configuration);
}
