using Amazon.Runtime.Internal;
using Amazon.Util;
using Ballast.Admin;
using Ballast.Backups.Targets;
using Ballast.Testing.S3;
using Microsoft.AspNetCore.Http;

namespace Ballast.Backups.Tests.Targets;

/// <summary>These change the process's environment. Every service that they name is a <see cref="ScriptedServer"/>.</summary>
[CollectionDefinition(nameof(S3CredentialsTests), DisableParallelization = true)]
[Collection(nameof(S3CredentialsTests))]
public sealed class S3CredentialsTests : IAsyncLifetime
{
    private readonly TemporaryFolder _folder = new();
    private readonly Dictionary<string, string?> _before = [];
    private ScriptedServer _s3 = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        Assert.True(new Uri(EC2InstanceMetadata.ServiceEndpoint).IsLoopback);
        _s3 = await ScriptedServer.EmptyBucketAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var (name, value) in _before)
            Environment.SetEnvironmentVariable(name, value);
        FallbackInternalConfigurationFactory.Reset();
        _folder.Dispose();
        await _s3.DisposeAsync();
    }

    [Theory]
    [InlineData("", "# mine\n[other]\n@a\n[default]\n@b\n[more]\n@c", "b", "us-east-1", null)]
    [InlineData("", "[one]\n@a\n[two]\n@b", "a", "us-east-1", null)]
    [InlineData("", "@a", "a", "us-east-1", null)]
    [InlineData("", "[one]\n@a\n[two]\n@b\n[default]\n@c\naws_session_token = t==\nregion = eu-west-1", "c", "eu-west-1", "t==")]
    [InlineData("", "[one]\n@a\n[two]\n@b\n[default]\noutput = json", "a", "us-east-1", null)]
    [InlineData("", "[default]\n@a\nrole_arn = arn:aws:iam::123456789012:role/backups", "a", "us-east-1", null)]
    [InlineData("", "[default]\n@a\nregion = eu-west-1 # Dublin", "a", "us-east-1", null)]
    [InlineData("?tab=objects&region=&addressing_style=auto", "@a", "a", "us-east-1", null)]
    [InlineData("?profile=two&region=garage", "[default]\n@a\n[profile two]\n@b\nregion = eu-west-1", "b", "garage", null)]
    [InlineData("?profile=three", "[one]\n@a\n[default]\n@b", "b", "us-east-1", null)]
    public async Task A_files_profile_signs(string query, string file, string key, string region, string? token) =>
        Assert.Equal((key, region, token), await SignerAsync(query, Write(file)));

    [Theory]
    [InlineData("", "aws_access_key_id = b", "must have lines aws_access_key_id = … and aws_secret_access_key = …")]
    [InlineData("?profile=three", "[one]\n@a\n[two]\n@b", "has no profile \"three\": it has one, two")]
    public void A_file_of_no_use_is_refused_at_once(string query, string file, string message)
    {
        var path = Write(file);
        Assert.Equal($"{path} {message}", Assert.Throws<ClusterException>(() => BackupTarget.Open($"s3://b{query}", path)).Message);
    }

    [Fact]
    public void A_profile_that_an_earlier_release_ignored_gets_a_warning()
    {
        var path = Write("@a");
        var credentials = new S3Credentials(path, S3Address.Parse($"{_s3.Url}/b?profile=three"));
        Assert.EndsWith($"{path} has no profile \"three\"", Assert.Single(credentials.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_file_that_changes_is_followed()
    {
        using var target = BackupTarget.Open($"{_s3.Url}/bucket", Write("@old"));
        await target.ListAsync(Cancel);
        Write("@new\naws_session_token = t");
        await target.ListAsync(Cancel);
        Assert.Equal(("new", "us-east-1", "t"), _s3.Signer);
    }

    [Fact]
    public async Task Without_a_file_variables_come_before_the_users_profile()
    {
        Set("AWS_SHARED_CREDENTIALS_FILE", Write("[default]\n@a\n[work]\n@b"));
        Set("AWS_CONFIG_FILE", Write("[profile work]\nregion = eu-west-1", "config"));
        Set("AWS_PROFILE", "work");
        Assert.Equal(("b", "eu-west-1", null), await SignerAsync());
        Set("AWS_ACCESS_KEY_ID", "variable");
        Set("AWS_SECRET_ACCESS_KEY", "s");
        Set("AWS_SESSION_TOKEN", "t");
        Set("AWS_REGION", "eu-north-1");
        Assert.Equal(("variable", "eu-north-1", "t"), await SignerAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_instance_role_is_asked_for_once_and_with_a_token(bool byFile)
    {
        await using var metadata = await ScriptedServer.InstanceMetadataAsync();
        Set("AWS_EC2_METADATA_SERVICE_ENDPOINT", metadata.Url);
        using var target = BackupTarget.Open($"{_s3.Url}/bucket", byFile ? Write(InstanceRole.Profile) : null);
        await target.ListAsync(Cancel);
        await target.ListAsync(Cancel);
        Assert.Equal(("role", "us-east-1", "t"), _s3.Signer);
        Assert.Single(metadata.Requests, r => r.Line.EndsWith("/backups", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_machine_without_a_role_is_told_to_name_a_file()
    {
        await using var metadata = await ScriptedServer.StartAsync(http =>
            http.Request.Path == "/latest/api/token" ? http.Response.WriteAsync("v2") : ScriptedServer.RefuseAsync(http, 404, "NotFound")
        );
        Set("AWS_EC2_METADATA_SERVICE_ENDPOINT", metadata.Url);
        var refused = await Assert.ThrowsAsync<ClusterException>(() => SignerAsync());
        Assert.Equal((2, "name their file with --s3-credentials FILE"), (refused.ExitCode, refused.Hint));
        Assert.Empty(_s3.Requests);
    }

    [Fact]
    public async Task A_container_gets_credentials_from_its_agent()
    {
        await using var agent = await ScriptedServer.StartAsync(http => http.Response.WriteAsync(ScriptedServer.Role));
        Set("AWS_CONTAINER_CREDENTIALS_FULL_URI", $"{agent.Url}/v1/credentials");
        Set("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", Write("pod"));
        Assert.Equal(("role", "us-east-1", "t"), await SignerAsync());
        Assert.Equal("pod", Assert.Single(agent.Requests).Headers["Authorization"]);
    }

    [Theory]
    [InlineData(null, "AssumeRoleWithWebIdentity", "WebIdentityToken=jwt")]
    [InlineData("web_identity_token_file = TOKEN", "AssumeRoleWithWebIdentity", "WebIdentityToken=jwt")]
    [InlineData("source_profile = keys\nexternal_id = ours\n[keys]\n@a", "AssumeRole", "ExternalId=ours")]
    public async Task A_role_is_assumed(string? profile, string action, string parameter)
    {
        const string Arn = "arn:aws:iam::123456789012:role/backups";
        var asked = "";
        await using var sts = await ScriptedServer.StartAsync(async http =>
        {
            using var body = new StreamReader(http.Request.Body);
            asked = await body.ReadToEndAsync();
            await ScriptedServer.GrantRoleAsync(http, action);
        });
        Set("AWS_ENDPOINT_URL_STS", sts.Url);
        var token = Write("jwt", "token");
        if (profile is null)
        {
            Set("AWS_WEB_IDENTITY_TOKEN_FILE", token);
            Set("AWS_ROLE_ARN", Arn);
        }
        var file = profile is null
            ? null
            : Write($"[default]\nrole_arn = {Arn}\n{profile.Replace("TOKEN", token, StringComparison.Ordinal)}");
        Assert.Equal(("assumed", "us-east-1", "t"), await SignerAsync("", file));
        Assert.Contains(parameter, asked.Split('&'));
    }

    private async Task<(string Key, string Region, string? Token)> SignerAsync(string query = "", string? file = null)
    {
        using var target = BackupTarget.Open($"{_s3.Url}/bucket{query}", file);
        await target.ListAsync(Cancel);
        return _s3.Signer;
    }

    /// <summary><c>@KEY</c> stands for the two lines of a key.</summary>
    private string Write(string text, string name = "credentials")
    {
        var path = Path.Combine(_folder.Path, name);
        File.WriteAllText(path, text.Replace("@", "aws_secret_access_key=s=\naws_access_key_id = ", StringComparison.Ordinal));
        return path;
    }

    private void Set(string name, string value)
    {
        _before.TryAdd(name, Environment.GetEnvironmentVariable(name));
        Environment.SetEnvironmentVariable(name, value);
        FallbackInternalConfigurationFactory.Reset();
    }
}
