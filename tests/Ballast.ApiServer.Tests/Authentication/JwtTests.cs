using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Tests.Configuration;
using Ballast.ApiServer.Tests.Server;
using Ballast.ComponentBase.Commands;
using Ballast.Testing;
using Microsoft.Extensions.Time.Testing;
using Microsoft.IdentityModel.Tokens;

namespace Ballast.ApiServer.Tests.Authentication;

public sealed class JwtTests(FakeBackend backend) : IDisposable
{
    private const string BySubject = "claimMappings: {username: {claim: sub, prefix: 'a:'}}";

    private readonly FakeIssuer _issuer = new(backend);
    private readonly FakeTimeProvider _time = new();
    private readonly TemporaryFile _file = new("");
    private readonly RecordedLog _log = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Each_issuer_maps_claims_in_its_own_way()
    {
        using var other = new FakeIssuer(backend);
        var server = Start(
            _issuer.Configuration(BySubject)
                + other.Entry(
                    """claimMappings: {username: {expression: 'claims.sub + "@b"'}, groups: {expression: 'claims.roles.split(",")'}, """
                        + "uid: {claim: sub}, extra: [{key: example.com/team, valueExpression: claims.org.team}]}"
                )
        );

        Assert.Equal("a:jane", (await UserAsync(server, _issuer.Token()))!.Name);
        var user = (await UserAsync(server, other.Token("roles: 'dev,ops', org: {team: blue}")))!;
        Assert.Equal(("jane@b", "jane", "blue"), (user.Name, user.Uid, user.Extra["example.com/team"].Single()));
        Assert.Equal(["dev", "ops", "system:authenticated"], user.Groups);
        Assert.Null(await UserAsync(server, _issuer.Token("iss: 'https://127.0.0.1:1'")));
        Assert.Null(await server.AuthenticateAsync(_issuer.Token(), ["vault"], Cancel));
        await RefusedAsync(server, other.Token($"iss: '{_issuer.Url}'"), "failed to verify signature");
        await RefusedAsync(
            server,
            Base64UrlEncoder.Encode("""{"alg":"none"}""") + $".{_issuer.Token().Split('.')[1]}.",
            "failed to verify signature"
        );
    }

    [Theory]
    [InlineData(BySubject, "exp: 1000", "expired")]
    [InlineData(BySubject, "exp: null", "expired")]
    [InlineData(BySubject, "nbf: 3000000000", "not valid yet")]
    [InlineData(BySubject, "aud: k8s/", "expected audience")]
    [InlineData(BySubject, "aud: null", "expected audience")]
    [InlineData(BySubject, "sub: ''", "the username is empty")]
    [InlineData(BySubject, "sub: null", "cannot map username")]
    [InlineData("claimMappings: {username: {claim: email, prefix: ''}}", "email: a@b, email_verified: false", "email not verified")]
    [InlineData(BySubject + ", claimValidationRules: [{claim: hd, requiredValue: ours}]", "hd: theirs", "required claim hd")]
    [InlineData(BySubject + ", claimValidationRules: [{expression: claims.mfa == true, message: use MFA}]", "", "use MFA (no such key")]
    [InlineData(BySubject + ", userValidationRules: [{expression: 'size(user.groups) > 0', message: no groups}]", "", "failed: no groups")]
    public Task A_token_is_refused(string fields, string claims, string why) =>
        RefusedAsync(Start(_issuer.Configuration(fields)), _issuer.Token(claims), why);

    [Theory]
    [InlineData("claimMappings: {username: {expression: claims.sub, prefix: a}}", "may not be specified when expression is set")]
    [InlineData(BySubject + ", userValidationRules: [{expression: 1 > 0}, {expression: 1 > 0}]", "[1].expression: Duplicate value")]
    [InlineData("claimMappings: {}", "jwt[0].claimMappings.username: Required value: claim or expression is required")]
    [InlineData("claimMappings: {username: {claim: sub}}", "jwt[0].claimMappings.username.prefix: Required value")]
    [InlineData("claimMappings: {username: {expression: claim.sub}}", "compilation failed: ERROR: <input>:1:1: undeclared reference")]
    [InlineData("claimMappings: {username: {expression: claims.email}}", "claims.email_verified must be used")]
    [InlineData(BySubject + ", userValidationRules: [{expression: user.uid}]", "must evaluate to bool")]
    public void A_wrong_configuration_is_refused(string fields, string message) =>
        Assert.Contains(message, Assert.Throws<UsageException>(() => Start(_issuer.Configuration(fields))).Message);

    [Fact]
    public async Task Keys_follow_a_rotation_and_outlast_an_outage_and_unknown_ones_do_not_flood_the_issuer()
    {
        var (server, old) = (Start(_issuer.Configuration(BySubject)), _issuer.Token());
        Assert.NotNull(await UserAsync(server, old));
        _issuer.RotateKey();
        await RefusedAsync(server, _issuer.Token(), "signature");
        Assert.Equal(1, _issuer.Fetches);

        _time.Advance(TimeSpan.FromSeconds(10));
        Assert.NotNull(await UserAsync(server, _issuer.Token()));
        _issuer.IsDown = true;
        _time.Advance(TimeSpan.FromHours(1));
        await RefusedAsync(server, old, "signature");
        Assert.NotNull(await UserAsync(server, _issuer.Token()));
    }

    [Fact]
    public async Task A_change_to_an_issuer_that_does_not_answer_is_not_taken()
    {
        using var other = new FakeIssuer(backend) { IsDown = true };
        using var stop = new CancellationTokenSource();
        var server = Start(_issuer.Configuration(BySubject));
        var running = server.RunAsync(stop.Token);

        _file.Write(other.Configuration(BySubject));
        await Eventually.TrueAsync(() =>
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            return _log.Lines.Any(line => line.Contains($"stays in force: cannot fetch the keys of {other.Url}"));
        });
        Assert.NotNull(await UserAsync(server, _issuer.Token()));
        await stop.CancelAsync();
        await Task.WhenAny(running);
    }

    [Fact]
    public async Task The_oidc_flags_and_anonymous_auth_have_their_effect()
    {
        var flags = await ConfiguredServer.ParseAsync(
            $"--oidc-issuer-url={_issuer.Url} --oidc-client-id=k8s --oidc-ca-file={backend.AuthorityFile} --oidc-signing-algs=ES256 "
                + "--oidc-groups-claim=groups --oidc-groups-prefix=oidc: --anonymous-auth=false"
        );
        var server = Start(flags.ExternalAuthentication, flags.AnonymousAuth);

        var user = (await UserAsync(server, _issuer.Token("groups: dev")))!;
        Assert.Equal(($"{_issuer.Url}#jane", "oidc:dev"), (user.Name, user.Groups[0]));
        Assert.False(server.AllowsAnonymous(BareChain.Get("/healthz").Request));
        await RefusedAsync(Start(flags.ExternalAuthentication with { OidcSigningAlgorithms = ["RS256"] }), _issuer.Token(), "signature");
    }

    public void Dispose()
    {
        _issuer.Dispose();
        _file.Dispose();
        _log.Dispose();
    }

    private ConfiguredAuthentication Start(string configuration)
    {
        _file.Write(configuration);
        return Start(new ExternalAuthenticationOptions { ConfigFile = _file.Path });
    }

    private ConfiguredAuthentication Start(ExternalAuthenticationOptions external, bool anonymous = true) =>
        new(
            new()
            {
                ServiceAccounts = new(["https://cluster"], ["api"], [], null!),
                External = external,
                Anonymous = anonymous,
            },
            new(_log, _time)
        );

    private static async Task<UserInfo?> UserAsync(ConfiguredAuthentication server, string token) =>
        (await server.AuthenticateAsync(token, ["api"], Cancel))?.User;

    private static async Task RefusedAsync(ConfiguredAuthentication server, string token, string why) =>
        Assert.Contains(why, (await Assert.ThrowsAsync<StatusException>(() => UserAsync(server, token))).Message);
}
