using System.CommandLine;
using Ballast.Admin;
using Ballast.Admin.Manifests;
using Ballast.Backups;
using Ballast.Backups.Targets;

namespace Ballast.Commands.Etcd;

/// <summary>The options that say where backups are; without them it is where the cluster's schedule puts them.</summary>
internal sealed class BackupTargetSelection
{
    private readonly HostSetSelection _scope;

    private readonly Option<string?> _target = new("--target")
    {
        Description =
            "Where backups are: the full path of a folder, or a bucket as https://HOST/BUCKET/PREFIX or s3://BUCKET/PREFIX, with "
            + "?region=, profile= or addressing_style= if needed. Default: where the schedule puts them.",
        HelpName = "TARGET",
    };

    private readonly Option<string?> _credentials = new("--s3-credentials")
    {
        Description =
            "The file with the bucket's credentials, in the format of AWS's own tools. Default: for a schedule, the instance role; "
            + "else what those tools would find.",
        HelpName = "FILE",
    };

    private BackupKeyOption? _key;

    public BackupTargetSelection(Command command, HostSetSelection scope)
    {
        _scope = scope;
        command.Options.Add(_target);
        command.Options.Add(_credentials);
    }

    public string? Named(ParseResult result) => result.GetValue(_target);

    public string? Credentials(ParseResult result) => result.GetValue(_credentials);

    /// <summary>Adds <c>--key</c>, for a command that reads what is encrypted.</summary>
    public BackupTargetSelection WithKey(Command command)
    {
        _key = new(command);
        return this;
    }

    public string? NamedKey(ParseResult result) => _key?.Named(result);

    public string? KeyFile(ParseResult result) => NamedKey(result) ?? _key?.Of(result, _scope.Find(result)?.First);

    /// <summary>The selected cluster, unless a target is named or its etcd is down.</summary>
    public async Task<BackupOwner> OwnerAsync(ParseResult result, CancellationToken cancel) =>
        Named(result) is null
            ? await BackupOwner.OfAsync(_scope.Of(result).First, TimeSpan.FromSeconds(2), TimeProvider.System, cancel)
            : BackupOwner.Unknown;

    /// <summary>With <c>-f</c> a control plane does the work, which does not have this machine's files.</summary>
    public void RefuseWithFile(ParseResult result)
    {
        if ((Named(result) ?? Credentials(result) ?? NamedKey(result)) is not null)
            throw new ClusterException("--file uses the cluster's own target and key, so it cannot be combined with others", 2);
    }

    /// <summary>Runs with the backups of the target.</summary>
    public async Task<int> WithStoreAsync(ParseResult result, Func<BackupStore, Task<int>> run, string? keyFile = null)
    {
        using var target = Open(result);
        return await run(new BackupStore(target, TimeProvider.System) { KeyFile = keyFile ?? KeyFile(result) });
    }

    private IBackupTarget Open(ParseResult result)
    {
        if (Named(result) is { } named)
            return BackupTarget.Open(named, Credentials(result));
        return _scope.Find(result)?.First is { } first && BackupSettings.Find(first) is { } settings
            ? BackupTarget.Open(settings.Target, Credentials(result) ?? BackupSettings.S3CredentialsOn(first), first)
            : throw new ClusterException("no backups are scheduled, so --target has to say where they are", 2)
            {
                Hint =
                    "--target /var/backups/etcd, or: ballast etcd snapshot schedule \"0 */6 * * *\" --target /var/backups/etcd --key "
                    + $"FILE{_scope.Flags(result)}",
            };
    }
}
