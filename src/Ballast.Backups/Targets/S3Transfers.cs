using System.Net;
using Amazon.S3;
using Amazon.S3.Model;
using Org.BouncyCastle.Crypto.Digests;

namespace Ballast.Backups.Targets;

/// <summary>Moves objects of any size, so that a broken connection costs one part of an upload, and nothing of a download.</summary>
/// <remarks>
/// The SDK would take each ETag for the content's MD5, which it is not on every server. That check is off for uploads, and it skips
/// downloads that name a range. The server checks an upload's digest, and a backup's manifest has the hash of each download.
/// </remarks>
internal sealed class S3Transfers(S3Connection s3, string bucket, S3Limits limits)
{
    private const int MostParts = 10_000;

    public async Task UploadAsync(string key, Stream content, CancellationToken cancel)
    {
        var bytes = content.Length - content.Position;
        if (bytes > limits.PartBytes)
        {
            await UploadInPartsAsync(key, content, new byte[Math.Max(limits.PartBytes, bytes / MostParts + 1)], cancel);
            return;
        }
        var whole = new byte[bytes];
        await content.ReadExactlyAsync(whole, cancel);
        await s3.SendAsync(client =>
            client.PutObjectAsync(
                new()
                {
                    BucketName = bucket,
                    Key = key,
                    InputStream = new MemoryStream(whole),
                    MD5Digest = Digest(whole),
                    UseChunkEncoding = false,
                    DisableDefaultChecksumValidation = true,
                },
                cancel
            )
        );
    }

    /// <returns>False if there is no such object.</returns>
    public async Task<bool> DownloadAsync(string key, Stream destination, CancellationToken cancel, ByteRange? part = null)
    {
        var buffer = new byte[1 << 16];
        var done = 0L;
        var failures = 0;
        var version = (string?)null;
        while (await OpenAsync(key, part, done, version, cancel) is { } answer)
        {
            using var _ = answer;
            // Some servers announce one byte of an empty object.
            if (answer.ContentRange?.EndsWith("/0", StringComparison.Ordinal) == true)
                return true;
            version = answer.ETag;
            while (await ReadAsync(answer.ResponseStream) is { } read)
            {
                if (read == 0)
                    return true;
                await destination.WriteAsync(buffer.AsMemory(0, read), cancel);
                done = done + read;
                failures = 0;
            }
        }
        return done == 0 ? false : throw new IOException($"{key} was deleted while it was read");

        // Null if the connection broke, and it is worth going on with a new one.
        async Task<int?> ReadAsync(Stream body)
        {
            try
            {
                return await body.ReadAsync(buffer, cancel);
            }
            catch (IOException) when (++failures < limits.Attempts)
            {
                return null;
            }
        }
    }

    private async Task<GetObjectResponse?> OpenAsync(string key, ByteRange? part, long done, string? version, CancellationToken cancel)
    {
        var from = (part?.Offset ?? 0) + done;
        var last = part?.Offset + part?.Length - 1;
        var request = new GetObjectRequest
        {
            BucketName = bucket,
            Key = key,
            ByteRange = new($"bytes={from}-{last}"),
            EtagToMatch = version,
        };
        try
        {
            var answer = await s3.SendAsync(client => client.GetObjectAsync(request, cancel));
            var isFromStart = from == 0 && part is null;
            if (isFromStart || (answer.HttpStatusCode == HttpStatusCode.PartialContent && (done == 0 || answer.ETag == version)))
                return answer;
            answer.Dispose();
            if (done == 0)
                throw new IOException($"the server cannot send a part of {key}");
            throw new IOException($"the download of {key} broke off after {done} bytes, and the server cannot continue it");
        }
        catch (AmazonS3Exception missing) when (missing is { StatusCode: HttpStatusCode.NotFound, ErrorCode: not "NoSuchBucket" })
        {
            return null;
        }
        catch (AmazonS3Exception empty) when (empty.StatusCode == HttpStatusCode.RequestedRangeNotSatisfiable && done == 0)
        {
            return new() { ResponseStream = Stream.Null };
        }
    }

    private async Task UploadInPartsAsync(string key, Stream content, byte[] buffer, CancellationToken cancel)
    {
        var upload = (await s3.SendAsync(client => client.InitiateMultipartUploadAsync(bucket, key, cancel))).UploadId;
        try
        {
            List<PartETag> parts = [];
            while (await content.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, cancel) is > 0 and var bytes)
                parts.Add(await UploadPartAsync(key, upload, parts.Count + 1, new(buffer, 0, bytes), cancel));
            await s3.SendAsync(client =>
                client.CompleteMultipartUploadAsync(
                    new()
                    {
                        BucketName = bucket,
                        Key = key,
                        UploadId = upload,
                        PartETags = parts,
                    },
                    cancel
                )
            );
        }
        catch (Exception) when (!cancel.IsCancellationRequested)
        {
            // Parts cost money, and are not listed. If this fails too, the next clean-up of unfinished uploads takes them.
            Task abort = s3.SendAsync(client => client.AbortMultipartUploadAsync(bucket, key, upload, cancel));
            await abort.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    private async Task<PartETag> UploadPartAsync(string key, string upload, int number, ArraySegment<byte> part, CancellationToken cancel)
    {
        var answer = await s3.SendAsync(client =>
            client.UploadPartAsync(
                new()
                {
                    BucketName = bucket,
                    Key = key,
                    UploadId = upload,
                    PartNumber = number,
                    PartSize = part.Count,
                    InputStream = new MemoryStream(part.Array!, part.Offset, part.Count),
                    MD5Digest = Digest(part),
                    UseChunkEncoding = false,
                    DisableDefaultChecksumValidation = true,
                },
                cancel
            )
        );
        return new(number, answer.ETag);
    }

    /// <summary>Buckets with Object Lock demand a checksum, and every server knows MD5. OpenSSL in FIPS mode may not have it.</summary>
    private static string Digest(ReadOnlySpan<byte> content)
    {
        var md5 = new MD5Digest();
        var digest = new byte[md5.GetDigestSize()];
        md5.BlockUpdate(content);
        md5.DoFinal(digest);
        return Convert.ToBase64String(digest);
    }
}
