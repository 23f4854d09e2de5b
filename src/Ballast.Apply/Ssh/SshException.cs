namespace Ballast.Apply.Ssh;

/// <summary>A host cannot be used over SSH. The message names it. A command that had begun may have done its work.</summary>
internal sealed class SshException(SshFailure failure, string message) : IOException(message)
{
    public SshFailure Failure { get; } = failure;
}

internal enum SshFailure
{
    /// <summary>It does not answer, or has stopped answering. All other failures show a host that is alive.</summary>
    Unreachable,

    /// <summary>Its key, or that of a jump host, is unknown or has changed.</summary>
    HostKey,

    /// <summary>It lets the user in with no key, or runs no command.</summary>
    Login,

    /// <summary>The user cannot become root without a password.</summary>
    Sudo,
}
