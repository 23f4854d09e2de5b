using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Ageing;

/// <summary>The wall clock of the processes that have its <see cref="Environment"/>. The machine's own is never set.</summary>
internal sealed class ShiftedClock(string folder)
{
    private TimeSpan _offset;

    public Dictionary<string, string> Environment => new() { ["LD_PRELOAD"] = Library };

    public DateTimeOffset Now => DateTimeOffset.UtcNow + _offset;

    private string Library => Path.Combine(folder, "clock.so");

    private string OffsetFile => Path.Combine(folder, "clock");

    public async Task BuildAsync()
    {
        Advance(TimeSpan.Zero);
        string[] options = ["-shared", "-fPIC", $"-DOFFSET_FILE=\"{OffsetFile}\"", "-o", Library, "-xc", "-"];
        (await Shell.RunAsync("gcc", options, input: AgeingFiles.Read("shifted-clock.c"))).MustSucceed();
    }

    /// <summary>In place, because the processes have mapped the file.</summary>
    public void Advance(TimeSpan by)
    {
        using var file = new BinaryWriter(File.OpenWrite(OffsetFile));
        file.Write((long)(_offset += by).TotalSeconds);
    }
}
