using System.Globalization;
using System.IO.Compression;
using Ballast.ComponentBase.Commands;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Audit;

/// <summary>The audit log file. When it is full it is renamed, from <c>audit.log</c> to <c>audit-2026-01-02T15-04-05.000.log</c>.</summary>
internal sealed class AuditLog : IAsyncDisposable
{
    private const string Timestamp = "yyyy-MM-dd'T'HH-mm-ss.fff";

    private readonly string _path;
    private readonly LogRotation _rotation;
    private readonly ComponentContext _context;
    private readonly SemaphoreSlim _turn = new(1); // a disk that hangs holds up one thread, not one for each request
    private Stream? _file;
    private Task _tidying = Task.CompletedTask;

    /// <exception cref="UsageException">The file cannot be written.</exception>
    public AuditLog(string path, LogRotation rotation, ComponentContext context)
    {
        _path = Path.GetFullPath(path);
        _rotation = rotation;
        _context = context;
        try
        {
            _file = path is "-" or "/dev/stdout" ? Console.OpenStandardOutput() : Open();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"--audit-log-path={path} cannot be written: {failure.Message}");
        }
    }

    private string Folder => Path.GetDirectoryName(_path)!;

    private string BackupPrefix => Path.ChangeExtension(_path, null) + "-";

    public async Task WriteAsync(IReadOnlyList<byte[]> events, CancellationToken cancel)
    {
        await _turn.WaitAsync(cancel);
        try
        {
            foreach (var json in events)
                Append([.. json, (byte)'\n']);
        }
        catch (IOException) when (_file is FileStream)
        {
            Close(); // opening it again ends the broken line
            throw;
        }
        finally
        {
            _turn.Release();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _tidying;
        Close();
        _turn.Dispose();
    }

    private void Append(byte[] line)
    {
        _file ??= Open();
        // The end is looked up each time, because logrotate may have truncated the file.
        var size = _file.CanSeek ? _file.Seek(0, SeekOrigin.End) : 0;
        if (size > 0 && _rotation.MaxBytes > 0 && size + line.Length > _rotation.MaxBytes)
        {
            Close();
            var now = _context.Time.GetUtcNow().ToString(Timestamp, CultureInfo.InvariantCulture);
            if (File.Exists(_path))
                File.Move(_path, BackupPrefix + now + Path.GetExtension(_path));
            _file = Open();
            _tidying = _tidying.ContinueWith(
                _ => Tidy(),
                CancellationToken.None,
                TaskContinuationOptions.LongRunning,
                TaskScheduler.Default
            );
        }
        _file.Write(line);
    }

    private FileStream Open()
    {
        Directory.CreateDirectory(Folder);
        var file = OpenPrivate(_path, FileMode.OpenOrCreate);
        // A crash or a full disk can leave half a line, which must not spoil the next one.
        if (file.CanSeek && file.Length > 0)
        {
            file.Seek(-1, SeekOrigin.End);
            if (file.ReadByte() != '\n')
                file.WriteByte((byte)'\n');
        }
        return file;
    }

    private void Close()
    {
        _file?.Dispose();
        _file = null;
    }

    private void Tidy()
    {
        try
        {
            var now = _context.Time.GetUtcNow();
            var backups = Directory.GetFiles(Folder).Where(file => RotatedAt(file) is not null).OrderByDescending(RotatedAt);
            foreach (var (newer, backup) in backups.Index())
            {
                if (
                    (_rotation.MaxBackups > 0 && newer >= _rotation.MaxBackups)
                    || (_rotation.MaxAgeDays > 0 && (now - RotatedAt(backup))?.TotalDays > _rotation.MaxAgeDays)
                )
                    File.Delete(backup);
                else if (_rotation.Compress && Path.GetExtension(backup) != ".gz")
                    Compress(backup);
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _context.Logs.CreateLogger("Audit").LogError("Cannot compress or remove old audit logs: {Error}", failure.Message);
        }
    }

    /// <summary>Null if the file is not a backup of this log.</summary>
    private DateTimeOffset? RotatedAt(string file)
    {
        var suffix = Path.GetExtension(_path) + (Path.GetExtension(file) == ".gz" ? ".gz" : "");
        var rest = file.StartsWith(BackupPrefix, StringComparison.Ordinal) ? file[BackupPrefix.Length..] : "";
        return
            rest.EndsWith(suffix, StringComparison.Ordinal)
            && DateTimeOffset.TryParseExact(
                rest[..^suffix.Length],
                Timestamp,
                CultureInfo.InvariantCulture,
                DateTimeStyles.AssumeUniversal,
                out var time
            )
            ? time
            : null;
    }

    private static void Compress(string backup)
    {
        using var source = File.OpenRead(backup);
        using var target = OpenPrivate(backup + ".gz", FileMode.Create);
        using (var gzip = new GZipStream(target, CompressionLevel.Fastest, leaveOpen: true))
            source.CopyTo(gzip);
        target.Flush(flushToDisk: true);
        File.Delete(backup);
    }

    private static FileStream OpenPrivate(string path, FileMode mode) =>
        new(
            path,
            new FileStreamOptions
            {
                Mode = mode,
                Access = FileAccess.ReadWrite,
                Share = FileShare.ReadWrite,
                BufferSize = 0,
                UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
            }
        );
}
