using System.Collections.Concurrent;
using System.Security.Cryptography;
using Ballast.Admin;
using Ballast.Backups.Targets;
using Ballast.Testing.S3;
using Microsoft.AspNetCore.Http;

namespace Ballast.Backups.Tests.Targets;

/// <summary>Servers that are busy, slow, elsewhere, or break off.</summary>
public sealed class S3FailureTests : IDisposable
{
    private static readonly byte[] Content = RandomNumberGenerator.GetBytes(2500);

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_region_that_the_server_names_is_used_from_then_on(bool inHeader)
    {
        await using var server = await ScriptedServer.StartAsync(http =>
        {
            if (http.Request.Headers.Authorization.ToString().Contains("/eu-west-3/", StringComparison.Ordinal))
                return http.Response.WriteAsync(ScriptedServer.EmptyList);
            if (!inHeader)
                return ScriptedServer.RefuseAsync(http, 400, "AuthorizationHeaderMalformed", "<Region>eu-west-3</Region>");
            http.Response.Headers["x-amz-bucket-region"] = "eu-west-3";
            return ScriptedServer.RefuseAsync(http, 301, "PermanentRedirect");
        });
        using var target = Open(server);
        await target.ListAsync(Cancel);
        var requests = server.Requests.Count;
        await target.ListAsync(Cancel);
        Assert.Equal(requests + 1, server.Requests.Count);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_refused_overwrite_counts_as_sent_if_the_bucket_has_the_same_bytes(bool isSame)
    {
        await using var server = await ScriptedServer.StartAsync(http =>
        {
            if (http.Request.Method == "PUT")
                return ScriptedServer.RefuseAsync(http, 403, "RetentionPolicyNotMet");
            http.Response.ContentLength = Content.Length;
            return http.Response.Body.WriteAsync(isSame ? Content : new byte[Content.Length]).AsTask();
        });
        using var target = Open(server);
        var refused = await Record.ExceptionAsync(() => target.WriteAsync("a", new MemoryStream(Content), Cancel));
        Assert.Equal(isSame ? null : "RetentionPolicyNotMet", refused?.Message.Split(": ")[^1]);
    }

    [Fact]
    public async Task A_long_list_comes_in_pages()
    {
        await using var server = await ScriptedServer.StartAsync(http =>
            http.Response.WriteAsync(
                http.Request.Query["continuation-token"] == "next"
                    ? "<ListBucketResult><IsTruncated>false</IsTruncated><Contents><Key>b</Key></Contents></ListBucketResult>"
                    : "<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>next</NextContinuationToken>"
                        + "<Contents><Key>a</Key></Contents></ListBucketResult>"
            )
        );
        using var target = Open(server);
        Assert.Equal(["a", "b"], (await target.ListAsync(Cancel)).Select(f => f.Name));
    }

    [Theory]
    [InlineData(503, "SlowDown", true)]
    [InlineData(403, "AccessDenied", false)]
    public async Task A_part_is_sent_again_if_that_may_help_and_else_the_upload_is_given_up(int status, string code, bool passes)
    {
        var (parts, refused) = (new ConcurrentDictionary<string, byte[]>(), false);
        await using var server = await ScriptedServer.StartAsync(async http =>
        {
            using var body = new MemoryStream();
            await http.Request.Body.CopyToAsync(body);
            var part = http.Request.Query["partNumber"].ToString();
            if (part == "2" && !Interlocked.Exchange(ref refused, true))
                await ScriptedServer.RefuseAsync(http, status, code);
            else if (part.Length > 0)
                (parts[part], http.Response.Headers.ETag) = (body.ToArray(), $"\"part-{part}\"");
            else
                await http.Response.WriteAsync("<Result><UploadId>u</UploadId></Result>");
        });
        using var target = Open(server, new() { PartBytes = 1000 });
        var failure = await Record.ExceptionAsync(() => target.WriteAsync("a", new MemoryStream(Content), Cancel));
        Assert.Equal(passes ? null : $"the backup target {server.Url}/bucket cannot be used: {code}", failure?.Message);
        Assert.Equal($"{(passes ? "POST" : "DELETE")} /bucket/a?uploadId=u", server.Requests.Last(r => r.Line != "GET /bucket/a").Line);
        Assert.Equal(passes ? Content : Content[..1000], parts.OrderBy(p => p.Key, StringComparer.Ordinal).SelectMany(p => p.Value));
    }

    [Fact]
    public async Task An_ETag_need_not_be_an_MD5_and_an_empty_object_has_no_range()
    {
        await using var server = await ScriptedServer.StartAsync(http =>
        {
            http.Response.Headers.ETag = $"\"{new string('a', 32)}\"";
            return http.Request.Path == "/bucket/empty" ? ScriptedServer.RefuseAsync(http, 416, "InvalidRange")
                : http.Request.Method == "GET" ? http.Response.Body.WriteAsync(Content).AsTask()
                : Task.CompletedTask;
        });
        using var target = Open(server);
        await target.WriteAsync("a", new MemoryStream(Content), Cancel);
        Assert.Contains("Content-MD5", server.Requests.Single().Headers);
        var read = new MemoryStream();
        Assert.True(await target.ReadAsync("empty", read, Cancel));
        Assert.True(await target.ReadAsync("a", read, Cancel));
        Assert.Equal(Content, read.ToArray());
    }

    [Fact]
    public async Task Uploads_that_were_left_are_given_up_and_those_that_may_still_run_are_not()
    {
        await using var server = await ScriptedServer.StartAsync(http =>
            http.Response.WriteAsync($"<ListMultipartUploadsResult>{Upload("old", 2020)}{Upload("new", 2022)}</ListMultipartUploadsResult>")
        );
        using var target = Open(server);
        await target.RemoveUnfinishedAsync(new(2021, 1, 1, 0, 0, 0, TimeSpan.Zero), Cancel);
        Assert.Equal(["DELETE /bucket/a?uploadId=old"], server.Requests.Skip(1).Select(r => r.Line));

        static string Upload(string id, int year) =>
            $"<Upload><Key>a</Key><UploadId>{id}</UploadId><Initiated>{year}-01-01T00:00:00.000Z</Initiated></Upload>";
    }

    [Fact]
    public async Task A_download_may_take_longer_than_the_limit_while_it_moves_and_goes_on_where_it_stood_still()
    {
        await using var server = await ScriptedServer.StartAsync(async http =>
        {
            http.Response.Headers.ETag = "\"one\"";
            if (http.Request.Headers.Range == "bytes=1500-" && http.Request.Headers.IfMatch == "\"one\"")
            {
                (http.Response.StatusCode, http.Response.ContentLength) = (206, 1000);
                await http.Response.Body.WriteAsync(Content.AsMemory(1500));
                return;
            }
            http.Response.ContentLength = Content.Length;
            foreach (var piece in Content[..1500].Chunk(100))
            {
                await http.Response.Body.WriteAsync(piece);
                await Task.Delay(200);
            }
            await Task.Delay(Timeout.Infinite, http.RequestAborted);
        });
        using var target = Open(server, new() { Stall = TimeSpan.FromSeconds(2) });
        var read = new MemoryStream();
        Assert.True(await target.ReadAsync("a", read, Cancel));
        Assert.Equal(Content, read.ToArray());
        Assert.Equal(2, server.Requests.Count);
    }

    [Fact]
    public async Task A_download_is_not_pieced_together_from_a_server_that_starts_again()
    {
        await using var server = await ScriptedServer.StartAsync(async http =>
        {
            http.Response.ContentLength = Content.Length;
            await http.Response.Body.WriteAsync(Content.AsMemory(0, 1000));
            await Task.Delay(Timeout.Infinite, http.RequestAborted);
        });
        using var target = Open(server, new() { Stall = TimeSpan.FromSeconds(1) });
        var refused = await Assert.ThrowsAsync<ClusterException>(() => target.ReadAsync("a", new MemoryStream(), Cancel));
        Assert.EndsWith("broke off after 1000 bytes, and the server cannot continue it", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_server_that_never_answers_is_tried_again_and_then_named()
    {
        await using var server = await ScriptedServer.StartAsync(http => Task.Delay(Timeout.Infinite, http.RequestAborted));
        using var target = Open(server, new() { Stall = TimeSpan.FromSeconds(0.5), Attempts = 2 });
        var refused = await Assert.ThrowsAsync<ClusterException>(() => target.WriteAsync("a", new MemoryStream(Content), Cancel));
        Assert.EndsWith("no byte was sent or received for 0.5 s", refused.Message, StringComparison.Ordinal);
        Assert.InRange(server.Requests.Count, 2, 3);
    }

    private S3Target Open(ScriptedServer server, S3Limits? limits = null)
    {
        var credentials = Path.Combine(_folder.Path, "credentials");
        File.WriteAllText(credentials, "aws_access_key_id = a\naws_secret_access_key = s\n");
        return new($"{server.Url}/bucket", credentials, limits ?? new());
    }
}
