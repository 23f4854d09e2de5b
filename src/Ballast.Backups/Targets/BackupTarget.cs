using Ballast.Admin;
using Ballast.Admin.Hosts;

namespace Ballast.Backups.Targets;

/// <summary>Opens a target by the name that users give it.</summary>
public static class BackupTarget
{
    private static readonly string[] EndpointVariables = ["AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"];

    /// <param name="target">A folder's full path, or a bucket as <c>https://HOST/BUCKET/PREFIX</c> or <c>s3://BUCKET/PREFIX</c>.</param>
    /// <param name="s3Credentials">A file in the format of the AWS tools; null or empty to look where those do.</param>
    /// <param name="scheduledOn">The control plane whose schedule names it. A folder is then refused while its mount is missing.</param>
    /// <exception cref="ClusterException">It is neither, or the credentials are of no use.</exception>
    public static IBackupTarget Open(string target, string? s3Credentials, HostPaths? scheduledOn = null)
    {
        if (Path.IsPathRooted(target))
            return new FolderTarget(target, scheduledOn is null ? null : new(scheduledOn, target));
        // The control planes would not have the variable, and would send their snapshots to Amazon.
        if (target.StartsWith("s3:", StringComparison.OrdinalIgnoreCase) && Array.Find(EndpointVariables, IsSet) is { } variable)
            throw new ClusterException($"s3:// is Amazon's S3, but {variable} names another server: write https://HOST/BUCKET/PREFIX", 2);
        return new S3Target(target, s3Credentials is { Length: > 0 } ? s3Credentials : null, new());
    }

    private static bool IsSet(string variable) => Environment.GetEnvironmentVariable(variable) is { Length: > 0 };
}
