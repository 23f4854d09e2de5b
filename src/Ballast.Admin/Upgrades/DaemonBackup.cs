using System.Text.Json;
using Ballast.Admin.Hosts;
using Ballast.Admin.Rollouts;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Upgrades;

/// <summary>
/// A host's daemon as it ran before a change, kept in the <see cref="ChangeJournal"/>. Its unit or script is kept word for
/// word: this build cannot know how the old one is to be started.
/// </summary>
/// <param name="target">The daemon as the upgrade wants it.</param>
internal sealed class DaemonBackup(HostPaths paths, Daemon target)
{
    private string Location => new ChangeJournal(paths).RecordOf(target.Name);

    /// <param name="running">The daemon's command now; empty if it does not run.</param>
    public void Keep(IReadOnlyList<string> running) =>
        AtomicFile.Write(
            Location,
            JsonCodec.Default.Serialize(new Kept(running, DefinitionOf(target, running), DefinitionOf(target.Requires, running))),
            AtomicFile.Secret
        );

    /// <summary>Null if it did not run then.</summary>
    /// <exception cref="ClusterException">The file is damaged.</exception>
    public Daemon? Find()
    {
        try
        {
            return JsonCodec.Default.Deserialize<Kept>(File.ReadAllText(Location)) is { Command: [var program, ..] } kept
                ? target with
                {
                    Command = kept.Command,
                    Definition = kept.Definition,
                    Requires = target.Requires is { } required
                        ? required with
                        {
                            Command = [program, .. required.Command.Skip(1)],
                            Definition = kept.RequiredDefinition,
                        }
                        : null,
                    Announcer =
                        target.Announcer is { } announcer && announcer.Command[0] == target.Command[0]
                            ? announcer with
                            {
                                Command = [program, .. announcer.Command.Skip(1)],
                            }
                            : target.Announcer,
                }
                : null;
        }
        catch (JsonException damaged)
        {
            throw new ClusterException($"{Location} is damaged: {damaged.Message}");
        }
    }

    /// <summary>Null if the file has been written anew for another program, which is not the one to go back to.</summary>
    private string? DefinitionOf(Daemon? daemon, IReadOnlyList<string> running) =>
        running is [var program, ..]
        && daemon?.FileOn(paths) is { } file
        && File.Exists(file)
        && File.ReadAllText(file) is var text
        && text.Contains(program, StringComparison.Ordinal)
            ? text
            : null;

    internal sealed record Kept(IReadOnlyList<string> Command, string? Definition, string? RequiredDefinition);
}
