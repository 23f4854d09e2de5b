using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using Ballast.Admin;
using Ballast.ComponentBase.Configuration;

namespace Ballast.Apply.Charts;

/// <summary>A packaged chart on this machine.</summary>
/// <param name="Digest">Of its files' names and contents. The archive itself differs each time that it is packaged.</param>
internal sealed record ChartArchive(string Path, string Name, string Version, string Digest)
{
    /// <exception cref="ClusterException">It is no chart.</exception>
    public static async Task<ChartArchive> ReadAsync(string path, CancellationToken cancel)
    {
        var hashes = new SortedSet<string>(StringComparer.Ordinal);
        var description = "";
        try
        {
            await using var tar = new TarReader(new GZipStream(File.OpenRead(path), CompressionMode.Decompress));
            while (await tar.GetNextEntryAsync(copyData: false, cancel) is { } entry)
            {
                var content = entry.DataStream ?? Stream.Null;
                if (entry.Name.Split('/') is [_, "Chart.yaml"])
                {
                    using var reader = new StreamReader(content, leaveOpen: true);
                    description = await reader.ReadToEndAsync(cancel);
                }
                hashes.Add($"{entry.Name} {Convert.ToHexString(await SHA256.HashDataAsync(content, cancel))}");
            }
        }
        catch (Exception damaged) when (damaged is InvalidDataException or EndOfStreamException or FormatException)
        {
            throw new ClusterException($"{path} is not a chart as helm package writes it: {damaged.Message}");
        }
        var fields = ConfigurationFile.Parse(description, path).Document();
        return fields["name"].Text() is { } name && fields["version"].Text() is { } version
            ? new(path, name, version, Hash([description, .. hashes]))
            : throw new ClusterException($"{path} has no Chart.yaml with a name and a version");
    }

    /// <summary>Short enough for a label.</summary>
    public static string Hash(params IEnumerable<string?> parts) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', parts))))[..40];
}
