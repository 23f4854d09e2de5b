using System.Formats.Tar;
using System.IO.Compression;
using System.Runtime.InteropServices;
using Ballast.Admin;
using Ballast.Admin.Hosts;

namespace Ballast.Apply.Machines;

/// <summary>This build as a <c>.tar.gz</c>, laid out as <c>ballast package</c> does: one folder, named after the version.</summary>
internal sealed class ProgramPackage
{
    private const UnixFileMode Readable = (UnixFileMode)0b110_100_100;
    private const UnixFileMode Executable = (UnixFileMode)0b111_101_101;

    private readonly string _folder;
    private readonly IReadOnlyList<string> _packages;
    private readonly Lazy<Task<byte[]>> _own;

    /// <param name="folder">Where this build is.</param>
    /// <param name="packages">Its archives for other processors.</param>
    /// <exception cref="ClusterException">It is no published and precompiled build, or an archive is of another one.</exception>
    public ProgramPackage(string folder, IReadOnlyList<string> packages)
    {
        QuickBuild.KeepOffMachines(folder);
        var versionFile = Path.Combine(folder, "VERSION");
        Version = File.Exists(versionFile)
            ? File.ReadAllText(versionFile).Trim()
            : throw new ClusterException($"{folder} is not a published build, so it cannot be installed: it has no file VERSION");
        _folder = folder;
        _packages = packages;
        _own = new(() => Task.Run(Pack));
        foreach (var package in packages)
        {
            if (!File.Exists(package))
                throw new ClusterException($"--package {package}: there is no such file", 2);
            if (Path.GetFileName(package) != NameFor("amd64") && Path.GetFileName(package) != NameFor("arm64"))
                throw new ClusterException($"--package {package} is not this build's archive, like {NameFor("arm64")}", 2);
        }
    }

    public string Version { get; }

    /// <summary>Its folder on a host.</summary>
    public string Home => $"{Installation.Folder}/{Version}";

    private static string OwnArchitecture => RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? "arm64" : "amd64";

    /// <summary>Debian's name for what <c>uname -m</c> prints.</summary>
    public static string ArchitectureOf(string machine) =>
        machine switch
        {
            "x86_64" => "amd64",
            "aarch64" => "arm64",
            _ => machine,
        };

    /// <exception cref="ClusterException">There is none for that processor.</exception>
    public async Task<Stream> OpenAsync(string architecture)
    {
        if (_packages.FirstOrDefault(package => Path.GetFileName(package) == NameFor(architecture)) is { } given)
            return File.OpenRead(given);
        if (architecture == OwnArchitecture)
            return new MemoryStream(await _own.Value, writable: false);
        throw new ClusterException(
            architecture is "amd64" or "arm64"
                ? $"its processor is {architecture}, and this program is for {OwnArchitecture}: add --package {NameFor(architecture)}"
                : $"its processor is {architecture}, and Ballast runs on amd64 and arm64"
        );
    }

    private string NameFor(string architecture) => $"ballast-{Version}-linux-{architecture}.tar.gz";

    private byte[] Pack()
    {
        using var packed = new MemoryStream();
        using (var tar = new TarWriter(new GZipStream(packed, CompressionLevel.Fastest, leaveOpen: true)))
        {
            foreach (var file in new DirectoryInfo(_folder).EnumerateFiles("*", new EnumerationOptions { RecurseSubdirectories = true }))
            {
                var name = $"{Version}/{Path.GetRelativePath(_folder, file.FullName)}";
                if (file.LinkTarget is { } target)
                    tar.WriteEntry(new PaxTarEntry(TarEntryType.SymbolicLink, name) { LinkName = target });
                else if (file.Extension != ".xml")
                    Add(tar, file, name);
            }
        }
        return packed.ToArray();
    }

    /// <summary>Modes do not survive a .NET tool's package, so they go by name.</summary>
    private static void Add(TarWriter tar, FileInfo file, string name)
    {
        using var content = file.OpenRead();
        tar.WriteEntry(
            new PaxTarEntry(TarEntryType.RegularFile, name)
            {
                DataStream = content,
                ModificationTime = file.LastWriteTimeUtc,
                Mode = file.Extension.Length == 0 && file.Name is not ("VERSION" or "LICENSE") ? Executable : Readable,
            }
        );
    }
}
