using System.Text.Json;
using Ballast.ComponentBase.Linux;

namespace Ballast.ComponentBase.Revocations;

/// <summary>
/// A host's revocations: <c>ca.revoked/</c> beside <c>ca.crt</c>. Each writer adds a file and changes none, so the API server, the kubelet
/// and commands need no lock. Not safe for concurrent use.
/// </summary>
/// <param name="unreadable">Hears once of each file that is skipped. Every later read tries it again.</param>
public sealed class RevocationFolder(string caFile, Action<string> unreadable)
{
    private readonly HashSet<string> _read = [];
    private readonly HashSet<string> _reported = [];
    private RevocationSet _saved = RevocationSet.Empty;
    private DateTime _listed;

    public string Path { get; } = System.IO.Path.ChangeExtension(caFile, "revoked");

    /// <summary>Opens only the files that are new.</summary>
    public RevocationSet Read()
    {
        var folder = new DirectoryInfo(Path);
        if (!folder.Exists || folder.LastWriteTimeUtc == _listed)
            return _saved;
        // Another file may still come with the same timestamp.
        _listed = (DateTime.UtcNow - folder.LastWriteTimeUtc).Duration() > TimeSpan.FromSeconds(2) ? folder.LastWriteTimeUtc : default;
        Try(Path, () =>
        {
            foreach (var file in Directory.GetFiles(Path, "*.json").Where(_read.Add))
                Try(file, () => _saved = _saved.With(RevocationApi.ParseEntries(File.ReadAllText(file))));
        });
        return _saved;
    }

    /// <summary>Saves those that it lacks.</summary>
    /// <exception cref="IOException">The disk is full or read-only.</exception>
    public void Add(IEnumerable<Revocation> entries)
    {
        var saved = Read();
        if (entries.Where(entry => !saved.Contains(entry.Id)).ToList() is not [_, ..] missing)
            return;
        var (path, text) = FileFor(missing);
        AtomicFile.Write(path, text, AtomicFile.Public);
        _saved = saved.With(missing);
    }

    public (string Path, string Text) FileFor(IReadOnlyList<Revocation> entries) =>
        (System.IO.Path.Combine(Path, RevocationSet.Empty.With(entries).Digest + ".json"), RevocationApi.Write(entries));

    private void Try(string path, Action read)
    {
        try
        {
            read();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or JsonException)
        {
            _read.Remove(path);
            _listed = default;
            if (_reported.Add(path))
                unreadable($"the revocations in {path} cannot be read: {failure.Message}");
        }
    }
}
