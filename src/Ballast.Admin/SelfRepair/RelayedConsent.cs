using System.Text;
using Ballast.Admin.Files;
using Ballast.Admin.Hosts;
using Ballast.Etcd;

namespace Ballast.Admin.SelfRepair;

/// <summary>
/// Whether self-repair is on and not paused, for a host of an external etcd under a CORRUPT alarm, when it can ask nobody. Control planes
/// keep the answer in a key, and each host keeps a copy on its disk. Under the alarm nobody can change the answer either.
/// </summary>
internal static class RelayedConsent
{
    private const string Key = "/ballast.dev/etcd-self-repair-consent";
    private const string Given = "given";
    private const string Unknown = "no control plane has said whether self-repair is on";

    /// <exception cref="ClusterException">It was off or paused when the host last looked.</exception>
    public static void Require(HostPaths paths)
    {
        var answer = JsonFile.Find<string>(FileOn(paths)) ?? Unknown;
        if (answer != Given)
            throw new ClusterException(answer);
    }

    /// <summary>A host's side. Only it creates the key, so an etcd that Ballast did not set up never gets one.</summary>
    public static async Task CopyAsync(EtcdClient etcd, HostPaths paths, CancellationToken cancel)
    {
        if (await etcd.KeyValues.GetAsync(Key, cancel) is { } stored)
            JsonFile.Keep(FileOn(paths), Encoding.UTF8.GetString(stored.Value.Span));
        else
            await etcd.KeyValues.PutIfModRevisionAsync(Key, 0, Encoding.UTF8.GetBytes(Unknown), 0, cancel);
    }

    /// <summary>A control plane's side.</summary>
    public static async Task PublishAsync(EtcdClient etcd, IPermits permits, CancellationToken cancel)
    {
        if (await etcd.KeyValues.GetAsync(Key, cancel) is not { } stored)
            return;
        var answer = Given;
        try
        {
            await permits.RequireEnabledAsync(cancel);
        }
        catch (ClusterException refused)
        {
            answer = refused.Message;
        }
        if (answer != Encoding.UTF8.GetString(stored.Value.Span))
            await etcd.KeyValues.PutIfModRevisionAsync(Key, stored.ModRevision, Encoding.UTF8.GetBytes(answer), 0, cancel);
    }

    private static string FileOn(HostPaths paths) => Path.Combine(paths.Settings, "etcd-self-repair-consent.json");
}
