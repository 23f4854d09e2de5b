using Ballast.Admin.Hosts;
using Ballast.ApiMachinery.Serialization;
using Ballast.Apply.Ssh;

namespace Ballast.Apply.Operations;

/// <summary>Reads a machine's journals of restores. Each is null if the machine has none.</summary>
internal static class HostJournals
{
    public static Task<RestoreJournal?> UnfinishedAsync(SshHost host, CancellationToken cancel) =>
        ReadAsync(host, RestoreJournals.UnfinishedName, cancel);

    /// <summary>That of the last restore that has ended.</summary>
    public static Task<RestoreJournal?> FinishedAsync(SshHost host, CancellationToken cancel) =>
        ReadAsync(host, RestoreJournals.LastName, cancel);

    private static async Task<RestoreJournal?> ReadAsync(SshHost host, string name, CancellationToken cancel) =>
        await host.ReadFileAsync(Path.Combine(host.Paths.RestoreFolder, name), cancel) is { } json
            ? JsonCodec.Web.Deserialize<RestoreJournal>(json)
            : null;
}
