using System.Net;
using System.Security.Cryptography;
using Amazon.S3;
using Amazon.S3.Model;
using Ballast.Admin;

namespace Ballast.Backups.Targets;

/// <summary>An S3-compatible bucket. Uploads are atomic, so no temporary names are needed.</summary>
internal sealed class S3Target : IBackupTarget
{
    private readonly S3Connection _s3;
    private readonly S3Transfers _transfers;
    private readonly string _bucket;
    private readonly string _prefix;

    /// <param name="target">As <see cref="S3Address"/> reads it.</param>
    /// <param name="credentials">The file of <see cref="S3Credentials"/>; null to look in the environment.</param>
    /// <param name="limits">The limits of transfers.</param>
    /// <exception cref="ClusterException">The target or the file is of no use. No server has been asked.</exception>
    public S3Target(string target, string? credentials, S3Limits limits)
    {
        var address = S3Address.Parse(target);
        Description = target.TrimEnd('/');
        _bucket = address.Bucket;
        _prefix = address.Prefix;
        var signer = new S3Credentials(credentials, address);
        foreach (var warning in address.Warnings.Concat(signer.Warnings))
            Console.Error.WriteLine($"warning: {warning}");
        _s3 = new(address, signer, limits);
        _transfers = new(_s3, _bucket, limits);
    }

    public string Description { get; }

    public Task<IReadOnlyList<BackupFile>> ListAsync(CancellationToken cancel, FileRange? range = null) =>
        Refused<IReadOnlyList<BackupFile>>(
            async () =>
            {
                var (prefix, after, limit) = range ?? new();
                var request = new ListObjectsV2Request
                {
                    BucketName = _bucket,
                    Prefix = _prefix + prefix,
                    Delimiter = range is { IsRecursive: true } ? null : "/",
                    StartAfter = after.Length > 0 ? _prefix + after : null,
                    MaxKeys = limit < 1000 ? limit : null,
                };
                var objects = await _s3.SendAsync(client =>
                    client.Paginators.ListObjectsV2(request).S3Objects.Take(limit).ToListAsync(cancel).AsTask()
                );
                return
                [
                    .. objects
                        .Where(o => !o.Key.EndsWith('/'))
                        .Select(o => new BackupFile(
                            o.Key[_prefix.Length..],
                            o.Size ?? 0,
                            o.LastModified?.ToUniversalTime() ?? DateTimeOffset.MinValue
                        ))
                        .OrderBy(f => f.Name, StringComparer.Ordinal),
                ];
            },
            cancel
        );

    public Task WriteAsync(string name, Stream content, CancellationToken cancel) =>
        Refused(
            async () =>
            {
                var start = content.Position;
                try
                {
                    await _transfers.UploadAsync(_prefix + name, content, cancel);
                }
                catch (AmazonS3Exception refused) when ((int)refused.StatusCode is >= 400 and < 500)
                {
                    // A bucket may refuse to overwrite what an earlier attempt has stored, whose answer was lost.
                    content.Position = start;
                    if (!await HoldsAsync(name, content, cancel))
                        throw;
                }
                return true;
            },
            cancel
        );

    public Task<bool> ReadAsync(string name, Stream destination, CancellationToken cancel, ByteRange? part = null) =>
        Refused(() => _transfers.DownloadAsync(_prefix + name, destination, cancel, part), cancel);

    // S3 answers the same whether it was there or not.
    public Task DeleteAsync(string name, CancellationToken cancel) =>
        Refused(() => _s3.SendAsync(client => client.DeleteObjectAsync(_bucket, _prefix + name, cancel)), cancel);

    public Task RemoveUnfinishedAsync(DateTimeOffset before, CancellationToken cancel) =>
        Refused(
            async () =>
            {
                foreach (var upload in (await UnfinishedAsync(cancel)).Where(u => u.Initiated?.ToUniversalTime() < before))
                    await _s3.SendAsync(client => client.AbortMultipartUploadAsync(_bucket, upload.Key, upload.UploadId, cancel));
                return true;
            },
            cancel
        );

    public void Dispose() => _s3.Dispose();

    private async Task<bool> HoldsAsync(string name, Stream content, CancellationToken cancel)
    {
        using var stored = SHA256.Create();
        try
        {
            await using var hashing = new CryptoStream(Stream.Null, stored, CryptoStreamMode.Write);
            if (!await _transfers.DownloadAsync(_prefix + name, hashing, cancel))
                return false;
        }
        catch (AmazonS3Exception)
        {
            return false; // The upload's refusal is the one to report.
        }
        return (await SHA256.HashDataAsync(content, cancel)).SequenceEqual(stored.Hash!);
    }

    /// <summary>The first thousand; a later clean-up finds the rest.</summary>
    private async Task<List<MultipartUpload>> UnfinishedAsync(CancellationToken cancel)
    {
        try
        {
            var request = new ListMultipartUploadsRequest
            {
                BucketName = _bucket,
                Prefix = _prefix,
                Delimiter = "/",
            };
            return (await _s3.SendAsync(client => client.ListMultipartUploadsAsync(request, cancel))).MultipartUploads ?? [];
        }
        catch (AmazonS3Exception unknown) when (unknown.StatusCode == HttpStatusCode.NotImplemented)
        {
            return []; // Servers that cannot list them rely on a bucket lifecycle rule.
        }
    }

    private async Task<T> Refused<T>(Func<Task<T>> work, CancellationToken cancel)
    {
        try
        {
            return await work();
        }
        catch (AmazonS3Exception missing) when (missing.ErrorCode == "NoSuchBucket")
        {
            throw new ClusterException($"the backup target {Description} cannot be used: there is no bucket {_bucket}")
            {
                Hint = "create the bucket, or name another one",
            };
        }
        // The SDK's exceptions have no base in common.
        catch (Exception refused) when (refused is not ClusterException)
        {
            cancel.ThrowIfCancellationRequested();
            var reason = refused is HttpRequestException { InnerException: { } cause }
                ? $"{refused.Message} {cause.Message}"
                : refused.Message;
            throw new ClusterException($"the backup target {Description} cannot be used: {reason}");
        }
    }
}
