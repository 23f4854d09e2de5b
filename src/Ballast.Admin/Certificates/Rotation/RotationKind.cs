using Ballast.Admin.Hosts;

namespace Ballast.Admin.Certificates.Rotation;

/// <summary>What a rotation replaces. All kinds have the same stages, and each has a record of its own.</summary>
/// <param name="Subject">As in "a rotation of the CAs".</param>
/// <param name="Command">The command that does it, after <c>ballast</c>.</param>
public sealed record RotationKind(string Name, string Subject, string Command)
{
    public static RotationKind Authorities { get; } = new("ca", "the CAs", "certs rotate-ca");

    public static RotationKind Secrets { get; } = new("secrets", "the key of Secrets", "keys rotate secrets");

    public static RotationKind ServiceAccounts { get; } =
        new("service-accounts", "the service-account key", "keys rotate service-accounts");

    public static RotationKind Backups { get; } = new("backups", "the backups' key", "keys rotate backups");

    /// <summary>Only control planes take part.</summary>
    public bool IsOfKey => this != Authorities;

    internal string RecordName => $"ballast-{Name}-rotation";

    internal string DoneAnnotation => $"{Name}-rotation.ballast.dev/done";

    /// <summary>Has the new keys until the host has done the last stage.</summary>
    public string FolderOn(HostPaths host) => host.Pki($"{Name}-rotation");

    public string TitleOf(RotationStage stage) =>
        stage switch
        {
            _ when !IsOfKey => stage.Title,
            RotationStage.AcceptBoth => "Load the new key",
            RotationStage.Reissue => this == ServiceAccounts ? "Sign with the new key" : "Encrypt with the new key",
            _ when this == Backups => "Finish with the new key",
            _ => this == Secrets ? "Clear etcd of the old values" : "Accept the new key only",
        };
}
