using System.Formats.Tar;
using System.IO.Compression;
using System.Runtime.InteropServices;
using Ballast.Admin;
using Ballast.Apply.Machines;

namespace Ballast.Apply.Tests.Machines;

public sealed class ProgramPackageTests : IDisposable
{
    private static readonly bool IsArm = RuntimeInformation.ProcessArchitecture == Architecture.Arm64;
    private static readonly (string Own, string Other) Processors = IsArm ? ("arm64", "amd64") : ("amd64", "arm64");

    private readonly string _folder = Directory.CreateTempSubdirectory("ballast-package-").FullName;

    public ProgramPackageTests() => Write("VERSION", "1.2.3-gabc\n");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_quick_build_goes_to_no_machine()
    {
        Write("QUICK", "");
        Assert.Contains("not precompiled", Assert.Throws<ClusterException>(() => new ProgramPackage(_folder, [])).Message);
    }

    [Fact]
    public async Task The_running_build_is_packed_as_its_archive_is()
    {
        Write("ballast");
        Write("Ballast.Admin.dll");
        Write("Ballast.Admin.xml");
        File.CreateSymbolicLink(Path.Combine(_folder, "kubelet"), "ballast");

        await using var tar = new TarReader(
            new GZipStream(await new ProgramPackage(_folder, []).OpenAsync(Processors.Own), CompressionMode.Decompress)
        );

        List<string> entries = [];
        while (await tar.GetNextEntryAsync(cancellationToken: TestContext.Current.CancellationToken) is { } entry)
            entries.Add($"{entry.Name} {(entry.LinkName.Length > 0 ? entry.LinkName : Convert.ToString((int)entry.Mode, 8))}");
        Assert.Equal(
            ["1.2.3-gabc/Ballast.Admin.dll 644", "1.2.3-gabc/VERSION 644", "1.2.3-gabc/ballast 755", "1.2.3-gabc/kubelet ballast"],
            entries.Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public async Task Another_processor_needs_its_archive()
    {
        var name = $"ballast-1.2.3-gabc-linux-{Processors.Other}.tar.gz";

        var refused = await Assert.ThrowsAsync<ClusterException>(() => new ProgramPackage(_folder, []).OpenAsync(Processors.Other));
        using var given = new StreamReader(await new ProgramPackage(_folder, [Write(name, "theirs")]).OpenAsync(Processors.Other));

        Assert.EndsWith($"add --package {name}", refused.Message, StringComparison.Ordinal);
        Assert.Equal("theirs", await given.ReadToEndAsync(TestContext.Current.CancellationToken));
    }

    [Fact]
    public void An_archive_of_another_build_is_refused() =>
        Assert.Equal(
            2,
            Assert.Throws<ClusterException>(() => new ProgramPackage(_folder, [Write("ballast-1.2.2-linux-arm64.tar.gz")])).ExitCode
        );

    private string Write(string name, string text = "content")
    {
        File.WriteAllText(Path.Combine(_folder, name), text);
        return Path.Combine(_folder, name);
    }
}
