using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Ballast.ComponentBase.Revocations;

/// <summary>The revocations that a server enforces: its host's, and those that it is told. Safe for concurrent use.</summary>
public sealed class RevocationList
{
    private static readonly TimeSpan ReadEvery = TimeSpan.FromSeconds(1);

    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly RevocationFolder _folder;
    private readonly Lock _disk = new(); // Guards the folder, and the count below.
    private readonly Lock _gate = new(); // Guards the sessions, and changes of the set.
    private readonly HashSet<Session> _sessions = [];
    private volatile RevocationSet _set = RevocationSet.Empty;
    private TaskCompletionSource _grown = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _fromFolder;
    private long _readAt;

    public RevocationList(string caFile, TimeProvider time, ILogger log)
    {
        _time = time;
        _log = log;
        _folder = new(caFile, problem => log.LogError("Skipped: {Problem}", problem));
        Reload();
    }

    public RevocationSet Current
    {
        get
        {
            // No request waits for another's disk.
            if (_time.GetElapsedTime(Volatile.Read(ref _readAt)) >= ReadEvery && _disk.TryEnter())
            {
                try
                {
                    Reload();
                }
                finally
                {
                    _disk.Exit();
                }
            }
            return _set;
        }
    }

    public RevocationSet Reload()
    {
        lock (_disk)
        {
            Volatile.Write(ref _readAt, _time.GetTimestamp());
            if (_folder.Read().Entries is var entries && entries.Count > _fromFolder)
                Add(entries.Skip(_fromFolder));
            _fromFolder = entries.Count;
            return _set;
        }
    }

    /// <summary>They hold at once, and end the open requests of their certificates. <see cref="Save"/> keeps them.</summary>
    public void Add(IEnumerable<Revocation> entries)
    {
        lock (_gate)
        {
            var grown = _set.With(entries);
            if (ReferenceEquals(grown, _set))
                return;
            _set = grown;
            foreach (var session in _sessions.Where(session => grown.Covers(session.Certificate)).ToList())
                session.Abort();
            _grown.SetResult();
            _grown = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    /// <summary>A failure is logged, and the next call tries again.</summary>
    public void Save()
    {
        try
        {
            lock (_disk)
                _folder.Add(_set.Entries);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _log.LogError("Cannot keep the revoked certificates in {Folder}: {Error}", _folder.Path, failure.Message);
        }
    }

    /// <summary>Completes when there is more than that.</summary>
    public Task GrownBeyond(RevocationSet known)
    {
        lock (_gate)
            return ReferenceEquals(known, _set) ? _grown.Task : Task.CompletedTask;
    }

    /// <summary>If so, its connection takes no more requests: a client shows its new certificate only on a new one.</summary>
    public bool Refuses(ClientCertificate certificate, HttpContext http)
    {
        if (!Current.Covers(certificate))
            return false;
        http.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();
        return true;
    }

    /// <summary>Until the result is disposed of.</summary>
    public IDisposable AbortWhenRevoked(ClientCertificate certificate, HttpContext http)
    {
        var session = new Session(this, certificate, http);
        lock (_gate)
        {
            _sessions.Add(session);
            if (_set.Covers(certificate))
                session.Abort();
        }
        return session;
    }

    private sealed class Session(RevocationList list, ClientCertificate certificate, HttpContext http) : IDisposable
    {
        public ClientCertificate Certificate => certificate;

        public void Abort()
        {
            Dispose();
            http.Abort();
        }

        public void Dispose()
        {
            lock (list._gate)
                list._sessions.Remove(this);
        }
    }
}
