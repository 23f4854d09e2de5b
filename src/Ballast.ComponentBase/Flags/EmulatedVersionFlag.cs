using Ballast.ComponentBase.Commands;

namespace Ballast.ComponentBase.Flags;

/// <summary><c>--emulated-version</c>, with upstream's syntax: <c>1.37</c> or <c>kube=1.37</c>.</summary>
public sealed class EmulatedVersionFlag(FlagSet flags)
{
    public const string Name = "emulated-version";

    private readonly Flag<IReadOnlyList<string>> _flag = flags.StringSlice(
        Name,
        [],
        $"The version of Kubernetes whose APIs, gates and behaviour to have: {KubernetesVersion.Choices}. Without it "
            + $"{KubernetesVersion.Unstated}, so that a newer program does not upgrade a cluster."
    );

    /// <exception cref="UsageException">This build cannot be that version.</exception>
    public KubernetesVersion Version =>
        _flag.Value switch
        {
            [] => KubernetesVersion.Unstated,
            [var text] when Parse(text) is { } version => version,
            var other => throw new UsageException($"--{Name}: \"{string.Join(',', other)}\" is not {KubernetesVersion.Choices}", 2),
        };

    /// <summary>Null if it is not a version of this build, or names a patch.</summary>
    public static KubernetesVersion? Parse(string text) =>
        text.Split('=', StringSplitOptions.TrimEntries) is ([_] or ["kube", _]) and [.., var version]
        && version.Split('.') is [_, _] or [_, _, "0"]
        && KubernetesVersion.MinorOf(version) is { } minor
            ? KubernetesVersion.Find(minor)
            : null;
}
