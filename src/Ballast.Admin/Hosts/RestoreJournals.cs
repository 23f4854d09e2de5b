using System.Text.Json;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Hosts;

/// <summary>The journals of a cluster on this machine, or of a machine: of the restore that is in progress, and of the last one.</summary>
public sealed class RestoreJournals
{
    public const string UnfinishedName = "restore.json";
    public const string LastName = "restored.json";

    private static readonly JsonCodec Json = new(new(JsonSerializerDefaults.Web) { WriteIndented = true });

    private readonly string _folder;
    private readonly string _called;
    private readonly string _again;

    /// <param name="folder">Where they are.</param>
    /// <param name="called">The display name of the restore target.</param>
    /// <param name="again">The flags that a follow-up command needs to select the same target.</param>
    public RestoreJournals(string folder, string called, string again) => (_folder, _called, _again) = (folder, called, again);

    public static RestoreJournals Of(HostPaths host) => new(host.RestoreFolder, "this host", host.Flags);

    /// <summary>The restore that has to be finished; null if there is none.</summary>
    public RestoreJournal? Unfinished => Read(UnfinishedFile);

    /// <summary>The last restore that was finished; null if there was none.</summary>
    public RestoreJournal? Last => Read(LastFile);

    /// <summary>Why the hosts must not be started, and the command that helps; null if they may.</summary>
    public ClusterException? Obstacle => (Unfinished ?? Read(AnnouncedFile)) is { } owed ? MustBeFinished(owed) : null;

    private string AnnouncedFile => Path.Combine(_folder, "restore-announced.json");

    private string UnfinishedFile => Path.Combine(_folder, UnfinishedName);

    private string LastFile => Path.Combine(_folder, LastName);

    /// <summary>The restore that a command has to continue with; null if it begins one.</summary>
    /// <exception cref="ClusterException">There is a restore that another command has to finish.</exception>
    public RestoreJournal? UnfinishedOf(string command, string from) =>
        Unfinished is { } unfinished && (unfinished.Command, unfinished.From) != (command, from)
            ? throw MustBeFinished(unfinished)
            : Unfinished;

    /// <exception cref="ClusterException">There is a restore to be finished.</exception>
    public void RefuseUnfinished()
    {
        if (Obstacle is { } obstacle)
            throw obstacle;
    }

    /// <summary>
    /// Call it before taking away all of etcd's data. Until some restore has finished, it keeps the hosts from forming an empty cluster.
    /// </summary>
    public void Announce(string command, string from) => Write(AnnouncedFile, new(command, from, "", 0, []));

    /// <summary>Undoes <see cref="Announce"/>, once there is data again.</summary>
    public void Withdraw() => AtomicFile.Delete(AnnouncedFile);

    public ClusterException MustBeFinished(RestoreJournal journal) =>
        new($"the restore of {_called} from {journal.From} was interrupted: finish it before anything else")
        {
            Hint = $"{journal.Command} {journal.From}{_again}",
        };

    public void Write(RestoreJournal journal) => Write(UnfinishedFile, journal);

    /// <summary>Remembers a restore that is finished elsewhere.</summary>
    public void WriteLast(RestoreJournal journal) => Write(LastFile, journal);

    /// <summary>
    /// Marks the restore as finished. The record is kept so that no later restore starts at a lower revision, even if all data is lost.
    /// </summary>
    public void Finished()
    {
        Withdraw();
        AtomicFile.Move(UnfinishedFile, LastFile);
    }

    private static void Write(string path, RestoreJournal journal) =>
        AtomicFile.Write(path, Json.Serialize(journal) + "\n", AtomicFile.Public);

    private static RestoreJournal? Read(string path)
    {
        try
        {
            return Json.Deserialize<RestoreJournal>(File.ReadAllText(path));
        }
        catch (Exception none) when (none is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }
}
