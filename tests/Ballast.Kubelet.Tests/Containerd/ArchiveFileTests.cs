using System.Formats.Tar;
using System.Security.Cryptography;
using System.Text;
using Ballast.ComponentBase.Commands;
using Ballast.Kubelet.Containerd;
using Ballast.Kubelet.Nodes;

namespace Ballast.Kubelet.Tests.Containerd;

public sealed class ArchiveFileTests : IDisposable
{
    private const string Manifest = """[{"Config": "config.json", "RepoTags": ["app:1"], "Layers": ["1/layer.tar", "2/layer.tar"]}]""";

    private readonly TempFolder _folder = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    /// <summary>The format of Docker before version 25, in which a repeated layer is a link.</summary>
    internal static async Task WriteAsDockerAsync(string path, string layer, string manifest = Manifest)
    {
        var id = "sha256:" + Convert.ToHexStringLower(SHA256.HashData("layer"u8));
        var config =
            $$$"""{"os": "linux", "architecture": "{{{Machine.Architecture}}}", "rootfs": {"diff_ids": ["{{{id}}}", "{{{id}}}"]}}""";
        await using var tar = new TarWriter(File.Create(path));
        foreach (var (name, text) in new[] { ("./1/layer.tar", layer), ("config.json", config), ("manifest.json", manifest) })
            await tar.WriteEntryAsync(ImageArchive.File(name, Encoding.UTF8.GetBytes(text)), Cancel);
        await tar.WriteEntryAsync(new UstarTarEntry(TarEntryType.SymbolicLink, "2/layer.tar") { LinkName = "../1/layer.tar" }, Cancel);
    }

    [Fact]
    public async Task An_intact_archive_of_Docker_is_accepted()
    {
        await WriteAsDockerAsync(_folder["app.tar"], "layer");
        using var archive = await ArchiveFile.OpenAsync(_folder["app.tar"], Cancel);
    }

    [Theory]
    [InlineData("lazer", Manifest, "1/layer.tar does not match its checksum")]
    [InlineData("layer", """[{"Config": "other.json", "Layers": []}]""", "other.json is missing")]
    [InlineData("layer", """[{"Config": "config.json", "Layers": []}]""", "config.json is malformed")]
    [InlineData("layer", """[{"Config": "config.json", "Layers": [null, null]}]""", "manifest.json is malformed")]
    [InlineData("layer", """[{"Config": 5}]""", "manifest.json is malformed")]
    [InlineData("layer", "[{", "manifest.json is malformed")]
    [InlineData("layer", "[null]", "manifest.json is malformed")]
    public async Task A_damaged_archive_of_Docker_is_refused(string layer, string manifest, string damage)
    {
        await WriteAsDockerAsync(_folder["app.tar"], layer, manifest);
        Assert.Equal($"cannot load {_folder["app.tar"]}: it is damaged ({damage}); save the image again", await RefusalAsync());
    }

    [Fact]
    public async Task A_changed_byte_in_a_layer_of_an_OCI_archive_is_found()
    {
        using var archive = new MemoryStream();
        await ImageArchive.WriteAsync(archive, "app:1", new(Machine.Architecture, [], []), [ImageArchive.File("a", [1])], Cancel);
        var bytes = archive.ToArray();
        bytes[bytes.AsSpan().IndexOf<byte>([0x1f, 0x8b]) + 20] ^= 1;
        await File.WriteAllBytesAsync(_folder["app.tar"], bytes, Cancel);
        Assert.Contains("does not match its checksum", await RefusalAsync(), StringComparison.Ordinal);
    }

    private async Task<string> RefusalAsync() =>
        (await Assert.ThrowsAsync<UsageException>(() => ArchiveFile.OpenAsync(_folder["app.tar"], Cancel))).Message;
}
