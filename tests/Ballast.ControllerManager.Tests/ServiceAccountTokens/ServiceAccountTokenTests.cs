using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.ComponentBase.ServiceAccounts;
using Ballast.ControllerManager.ServiceAccountTokens;
using k8s.Models;

namespace Ballast.ControllerManager.Tests.ServiceAccountTokens;

public sealed class ServiceAccountTokenTests : IAsyncDisposable
{
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly Cluster _cluster = new(options: new() { RootCertificates = "the root" });

    [Fact]
    public async Task A_secret_that_asks_for_a_token_gets_one_of_its_account()
    {
        var account = await CreateAccountAsync("robot");
        await RunAsync();

        await CreateSecretAsync("robot-token", "robot");

        var secret = await FilledAsync("robot-token");
        Assert.Equal("default", Text(secret, "namespace"));
        Assert.Equal("the root", Text(secret, "ca.crt"));
        Assert.Equal(account.Metadata.Uid, secret.Metadata.Annotations["kubernetes.io/service-account.uid"]);
        var parts = Text(secret, "token").Split('.');
        Assert.True(_key.VerifyData(Encoding.ASCII.GetBytes($"{parts[0]}.{parts[1]}"), Decode(parts[2]), HashAlgorithmName.SHA256));
        var claims = JsonNode.Parse(Decode(parts[1]))!.AsObject();
        Assert.True(claims.Remove("jti"));
        Assert.Equal(
            $$"""{"iss":"kubernetes/serviceaccount","kubernetes.io/serviceaccount/namespace":"default","kubernetes.io/serviceaccount/secret.name":"robot-token","kubernetes.io/serviceaccount/service-account.name":"robot","kubernetes.io/serviceaccount/service-account.uid":"{{account.Metadata.Uid}}","sub":"system:serviceaccount:default:robot"}""",
            claims.ToJsonString()
        );
    }

    [Fact]
    public async Task Secrets_go_with_their_account_and_do_not_pass_to_the_next_of_its_name()
    {
        await CreateAccountAsync("robot");
        await RunAsync();
        await CreateSecretAsync("robot-token", "robot");
        await FilledAsync("robot-token");

        await _cluster.Client.Resources<V1ServiceAccount>().DeleteAsync("default", "robot", null, Cluster.Cancel);
        await CreateAccountAsync("robot");

        await GoneAsync("robot-token");
    }

    [Fact]
    public async Task A_secret_for_an_account_that_does_not_exist_is_deleted()
    {
        await RunAsync();

        await CreateSecretAsync("nobodys-token", "nobody");

        await GoneAsync("nobodys-token");
    }

    [Fact]
    public async Task An_account_names_no_secret_that_is_gone()
    {
        await CreateAccountAsync("robot", "robot-token", "registry");
        await RunAsync();
        await CreateSecretAsync("robot-token", "robot");
        await FilledAsync("robot-token");

        await _cluster.Client.Resources<V1Secret>().DeleteAsync("default", "robot-token", null, Cluster.Cancel);

        await _cluster.UntilAsync(
            async () => (await _cluster.GetAsync<V1ServiceAccount>("robot")).Secrets.Select(s => s.Name).SequenceEqual(["registry"]),
            "the account without the secret"
        );
    }

    [Fact]
    public async Task A_token_of_a_replaced_key_is_issued_again_and_no_other()
    {
        using var old = RSA.Create();
        using var other = ECDsa.Create();
        var signer = TokenSigner.FromPem(TokenKey.Replacing(_key.ExportECPrivateKeyPem(), [TokenKey.IdOf(old)]));
        var account = await CreateAccountAsync("robot");
        await CreateSecretAsync("robot-token", "robot");
        var secret = await _cluster.GetAsync<V1Secret>("robot-token");
        var token = TokenSigner.FromPem(old.ExportRSAPrivateKeyPem()).Sign(account, secret);
        secret.Data = new Dictionary<string, byte[]> { ["token"] = Encoding.ASCII.GetBytes(token) };
        await _cluster.Client.Resources<V1Secret>().UpdateAsync(secret, Cluster.Cancel);

        await _cluster.RunAsync(c => new ServiceAccountTokenController(c, signer));

        await _cluster.UntilAsync(async () => Text(await _cluster.GetAsync<V1Secret>("robot-token"), "token") != token, "a new token");
        string[] kept = [signer.Sign(account, secret), TokenSigner.FromPem(other.ExportECPrivateKeyPem()).Sign(account, secret), "a.b.c"];
        Assert.DoesNotContain(kept, signer.Replaces);
    }

    [Fact]
    public void What_is_no_private_key_is_refused() => Assert.Throws<FormatException>(() => TokenSigner.FromPem("nonsense"));

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _key.Dispose();
    }

    private Task RunAsync() =>
        _cluster.RunAsync(c => new ServiceAccountTokenController(c, TokenSigner.FromPem(_key.ExportECPrivateKeyPem())));

    private Task<V1ServiceAccount> CreateAccountAsync(string name, params string[] secrets) =>
        _cluster
            .Client.Resources<V1ServiceAccount>()
            .CreateAsync(
                new()
                {
                    Metadata = new() { Name = name, NamespaceProperty = "default" },
                    Secrets = [.. secrets.Select(s => new V1ObjectReference { Name = s })],
                },
                Cluster.Cancel
            );

    private Task CreateSecretAsync(string name, string account) =>
        _cluster
            .Client.Resources<V1Secret>()
            .CreateAsync(
                new()
                {
                    Metadata = new()
                    {
                        Name = name,
                        NamespaceProperty = "default",
                        Annotations = new Dictionary<string, string> { ["kubernetes.io/service-account.name"] = account },
                    },
                    Type = "kubernetes.io/service-account-token",
                },
                Cluster.Cancel
            );

    private async Task<V1Secret> FilledAsync(string name)
    {
        V1Secret? secret = null;
        await _cluster.UntilAsync(
            async () => (secret = await _cluster.GetAsync<V1Secret>(name)).Data?.ContainsKey("token") == true,
            "a token"
        );
        return secret!;
    }

    private Task GoneAsync(string name) =>
        _cluster.UntilAsync(
            async () => await _cluster.Client.Resources<V1Secret>().FindAsync("default", name, Cluster.Cancel) is null,
            $"the end of {name}"
        );

    private static string Text(V1Secret secret, string key) => Encoding.UTF8.GetString(secret.Data[key]);

    private static byte[] Decode(string part) => Base64Url.DecodeFromChars(part);
}
