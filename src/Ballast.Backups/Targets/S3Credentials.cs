using System.Diagnostics.CodeAnalysis;
using Amazon.Runtime;
using Amazon.Runtime.CredentialManagement;
using Amazon.SecurityToken;
using Ballast.Admin;

namespace Ballast.Backups.Targets;

/// <summary>
/// What requests are signed with: a profile of the file that was named, or else what the AWS tools would find. The file is read for each
/// request, so that keys and session tokens can be exchanged in the middle of an upload.
/// </summary>
internal sealed class S3Credentials : AWSCredentials
{
    private readonly string? _file;
    private readonly string? _profile;
    private readonly bool _isProfileOptional;
    private readonly Lock _lock = new();
    private (S3Profile? Profile, AWSCredentials Source) _last;

    /// <param name="file">Null to look in the environment.</param>
    /// <param name="address">May name a profile.</param>
    /// <exception cref="ClusterException">The file is of no use.</exception>
    public S3Credentials(string? file, S3Address address)
    {
        InstanceRole.BypassProxies();
        _file = file;
        _profile = address.Profile;
        _isProfileOptional = address.ToleratesMistakes;
        var named = file is null ? SharedProfile() : S3Profile.Read(file, _profile, _isProfileOptional);
        if (_profile is not null && named!.Name != _profile)
            Warnings = [$"ignoring a part of the target's query: {file} has no profile \"{_profile}\""];
        _last = (named, file is null ? OfEnvironment(named) : Of(named!));
        var configured = Variable("AWS_REGION") ?? Variable("AWS_DEFAULT_REGION");
        // A file that was named wins over variables, and variables over the user's profile.
        var region = file is null ? configured ?? named?["region"] : named?["region"] ?? configured;
        // Earlier releases read no region. Without one, the server names it.
        if (region is null || S3Address.IsRegion(region))
            Region = region;
        else
            Warnings = [.. Warnings, $"ignoring the configured region: {S3Address.NotARegion(region)}"];
    }

    /// <summary>The region that is configured beside them, if any.</summary>
    public string? Region { get; }

    public IReadOnlyList<string> Warnings { get; } = [];

    public override ImmutableCredentials GetCredentials() => Source().GetCredentials();

    public override Task<ImmutableCredentials> GetCredentialsAsync() => Source().GetCredentialsAsync();

    /// <summary>A source is kept while its profile is the same, because it caches a role's credentials until they expire.</summary>
    private AWSCredentials Source()
    {
        lock (_lock)
        {
            if (
                _file is not null
                && S3Profile.Read(_file, _profile, _isProfileOptional) is var now
                && !now.Values.SequenceEqual(_last.Profile!.Values)
            )
                _last = (now, Of(now));
            return _last.Source;
        }
    }

    /// <summary>In the order of the AWS tools. A source that is configured and broken is an error, and no reason to try the next.</summary>
    private AWSCredentials OfEnvironment(S3Profile? shared)
    {
        if (_profile is not null)
            return Of(shared!);
        if (Variable("AWS_ACCESS_KEY_ID") is not null)
            return Made("AWS_ACCESS_KEY_ID", () => new EnvironmentVariablesAWSCredentials());
        if (Variable("AWS_WEB_IDENTITY_TOKEN_FILE") is not null)
            return Made("AWS_WEB_IDENTITY_TOKEN_FILE", AssumeRoleWithWebIdentityCredentials.FromEnvironmentVariables);
        if (shared is not null && (shared["aws_access_key_id"] is not null || IsIndirect(shared)))
            return Of(shared);
        if ((Variable("AWS_CONTAINER_CREDENTIALS_FULL_URI") ?? Variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI")) is not null)
            return Made("the container's credentials", () => new GenericContainerCredentials());
        return new InstanceRole();
    }

    /// <summary>The user's profile, of <c>~/.aws/config</c> and <c>~/.aws/credentials</c> together; null if there is none.</summary>
    private S3Profile? SharedProfile()
    {
        var folder = Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".aws");
        var credentials = Variable("AWS_SHARED_CREDENTIALS_FILE") ?? Path.Combine(folder, "credentials");
        var name = _profile ?? Variable("AWS_PROFILE");
        return S3Profile.Merge([Variable("AWS_CONFIG_FILE") ?? Path.Combine(folder, "config"), credentials], name ?? "default")
            ?? (name is null ? null : throw new ClusterException($"there is no profile \"{name}\" in {credentials}, or in AWS's config"));
    }

    private static AWSCredentials Of(S3Profile profile)
    {
        if (!AssumesRole(profile) && profile["aws_access_key_id"] is { } id && profile["aws_secret_access_key"] is { } secret)
            return profile["aws_session_token"] is { } token
                ? new SessionAWSCredentials(id, secret, token)
                : new BasicAWSCredentials(id, secret);
        if (profile["role_arn"] is null && profile["credential_source"] == InstanceRole.Source)
            return new InstanceRole();
        if (!IsIndirect(profile))
            throw new ClusterException($"{profile.File} must have lines aws_access_key_id = … and aws_secret_access_key = …");
        return Made($"the profile {profile.Name} of {profile.File}", () =>
            new SharedCredentialsFile(profile.File) is var profiles && profiles.TryGetProfile(profile.Name, out var found)
                ? AWSCredentialsFactory.GetAWSCredentials(found, profiles)
                : throw new InvalidDataException("its settings do not make credentials")
        );
    }

    /// <summary>A role that names nothing to assume it with leaves the profile's own keys to sign, as in earlier releases.</summary>
    private static bool AssumesRole(S3Profile profile) =>
        profile["role_arn"] is not null
        && (profile["source_profile"] ?? profile["credential_source"] ?? profile["web_identity_token_file"]) is not null;

    /// <summary>Whether it says where to get credentials, instead of holding them.</summary>
    private static bool IsIndirect(S3Profile profile) =>
        (profile["role_arn"] ?? profile["credential_source"] ?? profile["credential_process"]) is not null;

    /// <remarks>To assume a role, the SDK makes a client of STS by reflection. The native program has only what is named here.</remarks>
    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicConstructors, typeof(AmazonSecurityTokenServiceClient))]
    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicConstructors, typeof(AmazonSecurityTokenServiceConfig))]
    private static AWSCredentials Made(string what, Func<AWSCredentials> make)
    {
        try
        {
            return make();
        }
        // The SDK's exceptions have no base in common.
        catch (Exception broken) when (broken is not OutOfMemoryException)
        {
            throw new ClusterException($"{what} cannot be used for S3: {broken.Message}");
        }
    }

    private static string? Variable(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;
}
