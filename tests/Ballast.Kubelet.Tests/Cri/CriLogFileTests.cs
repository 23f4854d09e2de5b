using System.Globalization;
using System.IO.Compression;
using System.Text;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Runtimes.Cri;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Kubelet.Tests.Cri;

public sealed class CriLogFileTests : IDisposable
{
    private const string Lines = """
        2026-01-02T03:04:05.000000001Z stdout F one
        2026-01-02T03:04:06.000000001Z stderr P tw
        2026-01-02T03:04:06.000000002Z stderr F o
        2026-01-02T03:04:07.000000001Z stdout F 
        2026-01-02T03:04:08.000000001Z stdout F four

        """;

    private readonly TempFolder _folder = new();

    private CriLogFile Log => new(_folder["0.log"]);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    private async Task<string> ReadAsync(LogOptions options, string lines = Lines)
    {
        await File.WriteAllTextAsync(Log.Path, lines, Cancel);
        using var output = new MemoryStream();
        await Log.WriteAsync(options, () => true, output, TimeProvider.System, Cancel);
        return Encoding.UTF8.GetString(output.ToArray());
    }

    [Fact]
    public async Task Lines_come_whole_and_without_what_the_runtime_wrote_before_them() =>
        Assert.Equal("one\ntwo\n\nfour\n", await ReadAsync(new()));

    [Theory]
    [InlineData(0, "")]
    [InlineData(1, "four\n")]
    [InlineData(2, "\nfour\n")]
    [InlineData(3, "two\n\nfour\n")]
    [InlineData(4, "one\ntwo\n\nfour\n")]
    [InlineData(5, "one\ntwo\n\nfour\n")]
    public async Task The_last_lines_are_counted_as_the_reader_sees_them(int lines, string expected) =>
        Assert.Equal(expected, await ReadAsync(new(TailLines: lines)));

    [Fact]
    public async Task Times_are_the_runtimes() =>
        Assert.Equal(
            "2026-01-02T03:04:07.000000001Z \n2026-01-02T03:04:08.000000001Z four\n",
            await ReadAsync(new(Timestamps: true, Since: DateTimeOffset.Parse("2026-01-02T03:04:07Z", CultureInfo.InvariantCulture)))
        );

    [Theory]
    [InlineData("05.12Z", "05.120000000Z")]
    [InlineData("05-07:00", "05.000000000-07:00")]
    public async Task Times_have_one_width(string written, string shown) =>
        Assert.Equal($"2026-01-02T03:04:{shown} a\n", await ReadAsync(new(Timestamps: true), $"2026-01-02T03:04:{written} stdout F a\n"));

    [Fact]
    public async Task A_log_that_was_deleted_is_begun_anew()
    {
        var rotation = new CriLogRotation(TimeProvider.System, NullLogger.Instance);
        await rotation.CheckAsync([("id", Log)], (_, cancel) => File.WriteAllTextAsync(Log.Path, "", cancel), Cancel);
        Assert.True(File.Exists(Log.Path));
    }

    [Fact]
    public async Task All_but_the_newest_rotated_file_are_compressed_whatever_fails_for_another_log()
    {
        var time = new Microsoft.Extensions.Time.Testing.FakeTimeProvider();
        var rotation = new CriLogRotation(time, NullLogger.Instance, maxSize: 1, maxFiles: 4);
        await File.WriteAllTextAsync($"{Log.Path}.20000101-000000.tmp", "left by a crash", Cancel);
        foreach (var text in new[] { "one", "two", "three", "four" })
        {
            await File.WriteAllTextAsync(Log.Path, text, Cancel);
            File.SetUnixFileMode(Log.Path, (UnixFileMode)0b110_100_000);
            await rotation.CheckAsync(
                [("broken", new(Log.Path + "-other")), ("id", Log)],
                (id, _) => id == "broken" ? throw new IOException("broken") : Task.CompletedTask,
                Cancel
            );
            time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(["000001.gz", "000002.gz", "000003"], Log.Rotated.Select(file => file.Split('-')[^1]));
        Assert.Equal((UnixFileMode)0b110_100_000, File.GetUnixFileMode(Log.Rotated[0]));
        using var oldest = new StreamReader(new GZipStream(File.OpenRead(Log.Rotated[0]), CompressionMode.Decompress));
        Assert.Equal("two", await oldest.ReadToEndAsync(Cancel));
    }

    [Fact]
    public async Task No_more_is_written_than_was_asked_for() => Assert.Equal("one\nt", await ReadAsync(new(LimitBytes: 5)));

    [Fact]
    public async Task A_follower_misses_nothing_when_the_log_is_rotated()
    {
        await File.WriteAllTextAsync(Log.Path, "2026-01-02T03:04:05Z stdout F before\n", Cancel);
        var ended = false;
        using var output = new MemoryStream();
        var following = Log.WriteAsync(new(Follow: true), () => Volatile.Read(ref ended), output, TimeProvider.System, Cancel);
        await new CriLogRotation(TimeProvider.System, NullLogger.Instance, maxSize: 1).CheckAsync(
            [("id", Log)],
            (_, cancel) => File.WriteAllTextAsync(Log.Path, "2026-01-02T03:04:06Z stdout F after, and longer than before\n", cancel),
            Cancel
        );
        Assert.Single(Log.Rotated);
        await Testing.Eventually.TrueAsync(() => output.Length > "before\n".Length, "the new file's lines");
        Volatile.Write(ref ended, true);
        await following;
        Assert.Equal("before\nafter, and longer than before\n", Encoding.UTF8.GetString(output.ToArray()));
    }
}
