using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Files;

/// <summary>A file as a host should have it.</summary>
/// <param name="Component">What has to restart to read it; empty for nothing.</param>
public sealed record RenderedFile(
    string Path,
    string Text,
    UnixFileMode Mode,
    RenderedKind Kind = RenderedKind.Generated,
    string Component = ""
)
{
    /// <summary>Leaves a <see cref="RenderedKind.Default"/> alone that the host has.</summary>
    public void Write()
    {
        if (Kind != RenderedKind.Default || FileChecks.IsMissing(Path))
            AtomicFile.Write(Path, Text, Mode);
    }

    public override string ToString() => Path;
}

/// <summary>What it means if a host's file has another content.</summary>
public enum RenderedKind
{
    /// <summary>An edit, which lasts until the next upgrade.</summary>
    Generated,

    /// <summary>An edit, which stays.</summary>
    Default,

    /// <summary>A change, which is rolled out. So are the following.</summary>
    Manifest,
    KubeletConfiguration,
    KubeletFlags,
}
