using Ballast.Admin.Files;

namespace Ballast.Admin.Setup.Rendering;

/// <summary>What a host should have.</summary>
/// <param name="Files">Each comes after those that it names.</param>
/// <param name="Units">Those that systemd starts at boot.</param>
public sealed record RenderedHost(
    IReadOnlyList<RenderedFile> Files,
    IReadOnlyList<string> Units,
    IReadOnlyList<RenderedCertificate> Certificates
);

/// <param name="Name">As kubeadm calls it.</param>
/// <param name="Names">Those that the configuration adds to it.</param>
public sealed record RenderedCertificate(string Name, IReadOnlyList<string> Names);
