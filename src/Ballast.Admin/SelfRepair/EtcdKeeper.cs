using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.Jobs;
using Ballast.Client;
using Ballast.Client.Remediation;
using Ballast.ComponentBase.Commands;
using Ballast.Etcd;
using Microsoft.Extensions.Logging;

namespace Ballast.Admin.SelfRepair;

/// <summary>
/// Looks after the etcd member of one host, in that host's kubelet. Only the host itself can tell damaged data from a member that is slow
/// or cut off, so nobody ever replaces another's member.
/// </summary>
/// <remarks>
/// Each round does the first of these that applies:
/// <list type="number">
/// <item>A repair has begun (<see cref="RepairJournal"/>): continue it.</item>
/// <item>The member's data is gone, etcd dies of it (<see cref="CrashLog"/>), or its keys differ (<see cref="HashCheck"/>): begin
/// one.</item>
/// <item>The database has much free space: defragment it.</item>
/// </list>
/// While the member is healthy, it is noted in a <see cref="MemberRecord"/>. That is how the host later knows that it had data.
/// </remarks>
public sealed class EtcdKeeper
{
    /// <summary>While all is well, a round is two small requests to the host's own member.</summary>
    private static readonly TimeSpan Idle = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(2);

    private const string Lost = "its data is gone";

    private readonly HostPaths _paths;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly LoggedSteps _steps;
    private readonly HashCheck _hashes;
    private readonly HashSet<RemediationKind> _deferred = [];
    private readonly TaskCompletionSource _firstStart = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private MemberManifest? _manifest;

    /// <summary>A client of the host's own member. On a control plane with an external etcd, it is a client of that etcd.</summary>
    private EtcdClient? _own;

    /// <summary>With an external etcd, the API server's manifest names the members. This is its time, to notice a change.</summary>
    private DateTime _apiManifestWrittenAt;

    /// <summary>The mount point of the running etcd's data. A node's mount table is too long to read in every round.</summary>
    private volatile string? _mount;

    /// <summary>What a failure of this round means, for the log.</summary>
    private string _subject = "";

    internal EtcdKeeper(HostPaths paths, TimeProvider time, ILogger logger)
    {
        _paths = paths;
        _time = time;
        _logger = logger;
        _steps = new LoggedSteps(logger);
        _hashes = new HashCheck(time);
    }

    /// <summary>Null in a process that no host's daemon has started.</summary>
    public static EtcdKeeper? OfThisHost(ComponentContext context) =>
        Environment.GetEnvironmentVariable(HostProcesses.Marker) is { Length: > 0 } root
            ? new(new(root), context.Time, context.Logs.CreateLogger<EtcdKeeper>())
            : null;

    /// <summary>Whether a host has its member on record, and so can tell that the data is lost.</summary>
    public static bool KnowsMemberOn(HostPaths paths) => MemberRecord.Exists(paths);

    /// <summary>A host without <c>admin.conf</c> is one of an external etcd.</summary>
    internal IPermits Permits
    {
        get =>
            field ?? (File.Exists(_paths.Kubeconfig("admin.conf")) ? Api : new RelayedPermits(() => _own!.For(OtherUrls), _paths, _time));
        init;
    }

    private ApiPermits Api => field ??= new(Connect, _time, _logger);

    private DeferralReports Reports => field ??= new(Connect, _manifest!.Host.Name, _time, _logger);

    private MemberDefragmentation Defragmentation => field ??= new(Permits, _steps, _time);

    private IEnumerable<Uri> OtherUrls =>
        (RepairJournal.Find(_paths)?.Old ?? MemberRecord.Find(_paths))!.Others.Select(url => new Uri(url));

    /// <summary>
    /// Why a command must not start; null if it may. Without its data, a first member would found a new cluster, and any other would vote
    /// without the entries that it has acknowledged. The kubelet calls it before each start, so it also notes that etcd restarts. Safe
    /// to call from any thread.
    /// </summary>
    public string? ObstacleTo(IReadOnlyList<string> command)
    {
        if (command is not [var program, ..] || Path.GetFileName(program) != "etcd" || Flag("name") is null)
            return null;
        if (Flag("data-dir") is { } folder && MemberRecord.Exists(_paths) && !MemberManifest.HasLogIn(folder, Flag("wal-dir")))
            return $"etcd is not started, because its data in {folder} is gone: the host gets a new member if the others have a quorum, "
                + "and the kubelet's log says what prevents that";
        _mount = null;
        _hashes.NoteRestart();
        _firstStart.TrySetResult();
        return null;

        string? Flag(string name) => command.LastOrDefault(w => w.StartsWith($"--{name}=", StringComparison.Ordinal))?[(name.Length + 3)..];
    }

    /// <summary>Runs until it is cancelled. What fails is logged once, and tried again.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        try
        {
            var lastReason = "";
            var failures = 0;
            while (true)
            {
                TimeSpan pause;
                try
                {
                    _subject = "etcd is not looked after";
                    pause = await RoundAsync(cancel);
                    lastReason = "";
                    failures = 0;
                }
                catch (Exception failed) when (!cancel.IsCancellationRequested)
                {
                    var reason = failed is ClusterException { Hint: { } hint } ? $"{failed.Message}; {hint}" : failed.ApiMessage;
                    if (reason != lastReason)
                        _logger.LogWarning("{Subject}: {Reason}", _subject, reason);
                    lastReason = reason;
                    failures++;
                    pause = failures < 5 ? Soon : Idle;
                }
                await WaitAsync(pause, cancel);
            }
        }
        finally
        {
            _own?.Dispose();
        }
    }

    /// <returns>How long to wait for the next round.</returns>
    internal async Task<TimeSpan> RoundAsync(CancellationToken cancel)
    {
        var repair = RepairJournal.Find(_paths);
        var manifest = Manifest(repair);
        if (manifest is null)
            return await RelayAsync(cancel);

        var own = _own!;
        var status = await EtcdMembership.AskAsync(own, own.Endpoints[0], cancel); // Null if the member does not answer.
        var isVoting = status is { Leader: not 0, IsLearner: false };
        if (repair is not null)
        {
            var isReplaced = isVoting && EtcdMembership.Text(status!.MemberId) != repair.Old.Member;
            if (!isReplaced)
            {
                await ResumeRepairAsync(own, repair, cancel);
                return TimeSpan.Zero;
            }
            RepairJournal.Close(_paths);
        }

        var member = isVoting && manifest.HasLog ? await RecordAsync(own, manifest, status!, cancel) : MemberRecord.Find(_paths);
        if (member is null)
            return Soon; // No member is on record, so there is no data that the host could have lost.

        var damage = await DamageAsync(own, manifest, member, status, cancel);
        if (damage is not null)
        {
            await BeginRepairAsync(own, manifest, member, damage, cancel);
            return TimeSpan.Zero;
        }
        if (!isVoting)
            return Soon;

        _subject = "Whether self-repair is on is not known";
        if (Permits is RelayedPermits)
            await RelayedConsent.CopyAsync(own, _paths, cancel);

        _subject = "etcd is not defragmented yet";
        await ReportedAsync(RemediationKind.EtcdDefragmentation, () => Defragmentation.RunAsync(own, status!, manifest, cancel), cancel);
        return Idle;
    }

    /// <summary>etcd's first start ends the wait, so that a new member is put on record as soon as it votes.</summary>
    private async Task WaitAsync(TimeSpan pause, CancellationToken cancel)
    {
        var waiting = Task.Delay(pause, _time, cancel);
        if (!_firstStart.Task.IsCompleted)
            waiting = await Task.WhenAny(waiting, _firstStart.Task);
        await waiting;
    }

    private Task BeginRepairAsync(EtcdClient own, MemberManifest manifest, MemberRecord member, string damage, CancellationToken cancel)
    {
        _subject = $"The etcd member {member.Member} is not replaced yet, though {damage}";
        var repair = new MemberRepair(own, manifest, Permits, _steps, _time);
        return ReportedAsync(RemediationKind.EtcdMemberReplacement, () => repair.BeginAsync(member, damage, cancel), cancel);
    }

    private Task ResumeRepairAsync(EtcdClient own, RepairJournal journal, CancellationToken cancel)
    {
        _subject = $"The repair of the etcd member {journal.Old.Member} waits";
        var manifest = new MemberManifest(journal.Manifest, _paths);
        return new MemberRepair(own, manifest, Permits, _steps, _time).ResumeAsync(journal, cancel);
    }

    /// <summary>Tells the cluster for as long as a job is put off. A host of an external etcd has no API, and only logs it.</summary>
    private async Task ReportedAsync(RemediationKind kind, Func<Task> job, CancellationToken cancel)
    {
        try
        {
            await job();
        }
        catch (Exception refused) when (Permits is ApiPermits && refused is ClusterException or JobDeferredException)
        {
            var remedy = (refused as JobDeferredException)?.Remedy ?? (refused as ClusterException)?.Hint ?? "ballast etcd health";
            // Members wait for each other, and for whoever is changing a host.
            await Reports.ReportAsync(kind.Name, new(refused.Message, remedy) { IsRoutine = true }, cancel);
            _deferred.Add(kind);
            throw;
        }
        if (_deferred.Remove(kind))
            await Reports.ClearAsync(kind.Name, cancel);
    }

    private ApiClient Connect() => ClientFactory.Create(_paths.Kubeconfig("admin.conf"), ApiPermits.Component);

    /// <summary>Null on a host without a member. It is parsed only when it has changed.</summary>
    private MemberManifest? Manifest(RepairJournal? repair)
    {
        // A repair stops the member by deleting its manifest, and keeps the text in its journal.
        var path = _paths.Manifest("etcd");
        var text = File.Exists(path) ? File.ReadAllText(path) : repair?.Manifest;
        if (text is null)
            return null;
        if (text == _manifest?.Text)
            return _manifest;
        _manifest = new(text, _paths);
        _own?.Dispose();
        _own = ClusterEtcd.Connect([_manifest.Host], _time);
        return _manifest;
    }

    private async Task<MemberRecord> RecordAsync(EtcdClient own, MemberManifest manifest, EtcdStatus status, CancellationToken cancel)
    {
        var others = (await own.Members.ListAsync(cancel)).Where(m => m.Id != status.MemberId).SelectMany(m => m.ClientUrls.Take(1));
        var cluster = EtcdMembership.Text(status.ClusterId);
        var id = EtcdMembership.Text(status.MemberId);
        var mount = _mount;
        if (mount is null)
        {
            mount = new DataDisk(manifest.DataDir).MountPoint;
            _mount = mount;
        }
        var record = new MemberRecord(cluster, id, manifest.DataDir, mount, [.. others.Order(StringComparer.Ordinal)]);
        record.KeepOn(_paths);
        return record;
    }

    /// <summary>What is wrong with the member's data, as a clause; null without proof that anything is.</summary>
    private async Task<string?> DamageAsync(
        EtcdClient own,
        MemberManifest manifest,
        MemberRecord member,
        EtcdStatus? status,
        CancellationToken cancel
    )
    {
        if (!manifest.HasLog)
            return Lost;
        if (status is null)
            return CrashLog.DamageOn(manifest.Host);
        // Of two members that differ, nobody can tell which is right.
        if (status is not { Leader: not 0, IsLearner: false } || member.Others.Count < 2)
            return null;
        _subject = "The etcd member's keys are not compared with the others'";
        await _hashes.RunAsync(status, CompareAsync, cancel);
        return _hashes.Differing == status.MemberId ? "its keys differ from those of the other members" : null;

        async Task<HashVerdict> CompareAsync()
        {
            using var others = await OtherMembers.FindAsync(own, manifest.Host, member, cancel);
            return await HashCheck.CompareAsync(own, others, cancel);
        }
    }

    /// <summary>The hosts of an external etcd have no access to the API, so a control plane asks it for their permits.</summary>
    private async Task<TimeSpan> RelayAsync(CancellationToken cancel)
    {
        if (!HostIdentity.IsControlPlane(_paths))
            return Idle;
        var written = File.GetLastWriteTimeUtc(_paths.Manifest("kube-apiserver"));
        if (_manifest is not null || written != _apiManifestWrittenAt)
        {
            var etcd = new MachineEtcd(HostIdentity.Read(_paths), _time);
            _own?.Dispose();
            _own = etcd.IsExternal ? ClusterEtcd.Connect(etcd.Named, etcd.Tls, _time) : null;
            _manifest = null;
            _apiManifestWrittenAt = written;
        }
        if (_own is null)
            return Idle;
        _subject = "No request of an etcd host is granted";
        await RelayedPermits.RelayAsync(_own, Api, _time, cancel);
        return Idle;
    }
}
