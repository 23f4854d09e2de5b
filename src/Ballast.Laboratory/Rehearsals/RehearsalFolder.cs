using Ballast.Admin.Configuration;
using Ballast.Admin.Upgrades;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Linux;

namespace Ballast.Laboratory.Rehearsals;

/// <summary>The private folder of a rehearsal. It is all that the command and the isolated process have in common.</summary>
public sealed class RehearsalFolder(string path)
{
    public string Path { get; } = path;

    public string Snapshot => Below("snapshot.db");

    /// <summary>The cluster's EncryptionConfiguration. It exists only if it is known.</summary>
    public string Keys => Below("encryption.yaml");

    internal string Below(string name) => System.IO.Path.Combine(Path, name);

    internal void Write<T>(T message) => AtomicFile.Write(FileOf<T>(), JsonCodec.Default.Serialize(message), AtomicFile.Secret);

    internal T? Find<T>()
        where T : class => File.Exists(FileOf<T>()) ? JsonCodec.Default.Deserialize<T>(File.ReadAllBytes(FileOf<T>())) : null;

    private string FileOf<T>() => Below($"{typeof(T).Name}.json");
}

/// <summary>A <see cref="ConfigurationChange"/> on its way to the isolated process.</summary>
/// <param name="OuterNetwork">The network namespace of the command.</param>
internal sealed record RehearsalRequest(string OuterNetwork, string? File, IReadOnlyList<string> Arguments, string? Version, bool Force)
{
    public static RehearsalRequest Of(ConfigurationChange change) =>
        new(
            Isolation.OwnNetwork,
            change.File?.Render(),
            change.Arguments,
            (change.KubernetesVersion ?? change.File?.KubernetesVersion)?.ToString(),
            change.Force
        );

    public ConfigurationChange ToChange() =>
        new(File is null ? null : ClusterConfiguration.Parse(File, "the file"), Arguments)
        {
            KubernetesVersion = Version is null ? ComponentBase.KubernetesVersion.Latest : ClusterConfiguration.ParseVersion(Version),
            Force = Force,
        };
}
