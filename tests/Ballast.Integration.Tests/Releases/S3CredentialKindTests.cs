using Ballast.Integration.Tests.Clusters;
using Ballast.Testing.S3;
using Microsoft.AspNetCore.Http;

namespace Ballast.Integration.Tests.Releases;

/// <summary>
/// Each kind of credential, in the built program. Much of the SDK works by reflection, which only a native package can lack.
/// Every service that the program may ask is a <see cref="ScriptedServer"/>.
/// </summary>
[Trait("Category", "Long")]
public sealed class S3CredentialKindTests : IDisposable
{
    private const string Arn = "arn:aws:iam::123456789012:role/backups";
    private const string Keys = "aws_access_key_id = file\naws_secret_access_key = s";
    private const string KeyVariables = "AWS_ACCESS_KEY_ID=variable AWS_SECRET_ACCESS_KEY=s";
    private const string Container = "AWS_CONTAINER_CREDENTIALS_FULL_URI=AGENT/credentials";

    private readonly string _home = Directory.CreateTempSubdirectory("ballast-s3-kinds-").FullName;

    public void Dispose() => Directory.Delete(_home, recursive: true);

    [Theory]
    [InlineData(Keys, "", "file")]
    [InlineData("", KeyVariables, "variable")]
    [InlineData("credential_process = /bin/cat HOME/process.json", "", "process")]
    [InlineData("", Container, "role")]
    [InlineData("", "", "role")]
    [InlineData("", $"AWS_WEB_IDENTITY_TOKEN_FILE=HOME/token AWS_ROLE_ARN={Arn}", "assumed")]
    [InlineData($"role_arn = {Arn}\nweb_identity_token_file = HOME/token", "", "assumed")]
    [InlineData($"role_arn = {Arn}\nsource_profile = keys\n[keys]\n{Keys}", "", "assumed")]
    [InlineData($"role_arn = {Arn}\ncredential_source = Environment", KeyVariables, "assumed")]
    [InlineData($"role_arn = {Arn}\ncredential_source = EcsContainer", Container, "assumed")]
    [InlineData($"role_arn = {Arn}\ncredential_source = Ec2InstanceMetadata", "", "assumed")]
    public async Task It_signs_the_requests(string profile, string variables, string key)
    {
        await using var s3 = await ScriptedServer.EmptyBucketAsync();

        (await ListAsync(s3, profile, variables)).MustSucceed();

        Assert.Equal(key, s3.Signer.Key);
    }

    [Fact]
    public async Task A_refusal_is_read()
    {
        await using var s3 = await ScriptedServer.StartAsync(http => ScriptedServer.RefuseAsync(http, 403, "SignatureDoesNotMatch"));

        Assert.Contains("SignatureDoesNotMatch", (await ListAsync(s3, Keys, "")).Error, StringComparison.Ordinal);
    }

    private async Task<ShellResult> ListAsync(ScriptedServer s3, string profile, string variables)
    {
        await using var metadata = await ScriptedServer.InstanceMetadataAsync();
        await using var agent = await ScriptedServer.StartAsync(http => http.Response.WriteAsync(ScriptedServer.Role));
        await using var sts = await ScriptedServer.StartAsync(async http =>
            await ScriptedServer.GrantRoleAsync(http, (await http.Request.ReadFormAsync())["Action"].ToString())
        );
        File.WriteAllText($"{_home}/token", "jwt");
        File.WriteAllText($"{_home}/process.json", """{"Version": 1, "AccessKeyId": "process", "SecretAccessKey": "s"}""");
        File.WriteAllText($"{_home}/credentials", $"[default]\n{Filled(profile)}\n");
        string[] environment =
        [
            $"HOME={_home}",
            "PATH=/usr/bin:/bin",
            $"AWS_EC2_METADATA_SERVICE_ENDPOINT={metadata.Url}",
            $"AWS_ENDPOINT_URL_STS={sts.Url}",
            .. Filled(variables).Split(' ', StringSplitOptions.RemoveEmptyEntries),
        ];
        string[] file = profile.Length == 0 ? [] : ["--s3-credentials", $"{_home}/credentials"];
        return await Shell.RunAsync(
            "env",
            [
                "--ignore-environment",
                .. environment,
                TestCluster.Program,
                "etcd",
                "snapshot",
                "list",
                "--target",
                $"{s3.Url}/bucket",
                .. file,
            ]
        );

        string Filled(string text) =>
            text.Replace("HOME/", $"{_home}/", StringComparison.Ordinal).Replace("AGENT", agent.Url, StringComparison.Ordinal);
    }
}
