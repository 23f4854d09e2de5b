using System.Text.Json.Nodes;
using Ballast.ComponentBase.Commands;
using Ballast.Kubelet.Pulls;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using NSubstitute;

namespace Ballast.Kubelet.Tests.Pulls;

public sealed class CredentialProviderTests : IDisposable
{
    private const string Version = "credentialprovider.kubelet.k8s.io/v1";
    private const string Token = """
        tokenAttributes: {serviceAccountTokenAudience: registry, cacheType: ServiceAccount, requireServiceAccount: true,
              requiredServiceAccountAnnotationKeys: [role]}
        """;

    private readonly TempFolder _folder = new();
    private readonly FakeTimeProvider _time = new();
    private readonly PodsWithSecrets _cluster = new();

    public CredentialProviderTests()
    {
        File.WriteAllText(_folder["plugin"], "#!/bin/sh\ncat >>\"$1/requests\"\nsed \"s/PASSWORD/$WORD/\" \"$1/answer\"\n");
        File.SetUnixFileMode(_folder["plugin"], UnixFileMode.UserRead | UnixFileMode.UserExecute);
        File.WriteAllText(_folder["requests"], "");
    }

    private string[] Requests => File.ReadAllLines(_folder["requests"]);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task It_is_asked_only_for_its_images_and_pods_that_ask_at_once_share_a_run()
    {
        var provider = Provider("Image");
        Assert.Empty(await AskAsync(provider, "other.test/app"));

        var answers = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => AskAsync(provider, "a.example.test/app:1")));

        Assert.All(answers, logins => Assert.Equal([new Login(new("u", "sesame"), null)], logins));
        Assert.Equal([$$"""{"apiVersion":"{{Version}}","kind":"CredentialProviderRequest","image":"a.example.test/app"}"""], Requests);
    }

    [Theory]
    [InlineData("Image", null, 3, 4)]
    [InlineData("Registry", null, 2, 3)]
    [InlineData("Global", null, 1, 2)]
    [InlineData("Global", "2h", 1, 1)]
    [InlineData("Global", "0s", 4, 5)]
    public async Task An_answer_counts_as_widely_and_as_long_as_it_says(string type, string? duration, int runs, int runsAnHourLater)
    {
        var provider = Provider(type, duration);
        foreach (var image in (string[])["a.example.test/app:1", "a.example.test/app:2", "a.example.test/other", "b.example.test/app"])
            Assert.Single(await AskAsync(provider, image));
        Assert.Equal(runs, Requests.Length);

        _time.Advance(TimeSpan.FromHours(1));
        await AskAsync(provider, "a.example.test/app:1");
        Assert.Equal(runsAnHourLater, Requests.Length);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("no JSON")]
    [InlineData("""{"apiVersion": "v0", "kind": "CredentialProviderResponse", "cacheKeyType": "Image", "auth": {"*.example.test": {}}}""")]
    [InlineData($$$"""{"apiVersion": "{{{Version}}}", "kind": "CredentialProviderResponse", "auth": {"*.example.test": {} }}""")]
    public async Task A_failure_gives_no_login_and_is_not_remembered(string? answer)
    {
        var provider = Provider("Global");
        File.Move(_folder["answer"], _folder["good"]);
        if (answer is not null)
            File.WriteAllText(_folder["answer"], answer);
        Assert.Empty(await AskAsync(provider, "a.example.test/app"));

        File.Move(_folder["good"], _folder["answer"], overwrite: true);
        Assert.Single(await AskAsync(provider, "a.example.test/app"));
    }

    [Fact]
    public async Task With_tokens_each_service_account_has_its_own_answer()
    {
        var provider = Provider("Global", further: Token);
        Assert.Empty(await AskAsync(provider, "a.example.test/app"));
        Assert.Empty(await AskAsync(provider, "a.example.test/app", PodOf("plain", role: null)));

        foreach (var account in (string[])["one", "two", "one"])
        {
            var login = Assert.Single(await AskAsync(provider, "a.example.test/app", PodOf(account, "reader")));
            Assert.Equal($"serviceaccount/default/{account}/uid", login.Owner);
        }

        var requests = Requests.Select(line => JsonNode.Parse(line)!).ToList();
        Assert.Equal(["one for registry", "two for registry"], requests.Select(r => (string?)r["serviceAccountToken"]));
        Assert.Equal("""{"role":"reader"}""", requests[0]["serviceAccountAnnotations"]!.ToJsonString());
    }

    [Fact]
    public async Task A_pods_token_is_not_kept_as_the_password_of_its_whole_account()
    {
        var provider = Provider("Global", further: Token, password: "one for registry");
        Assert.Empty(await AskAsync(provider, "a.example.test/app", PodOf("one", "reader")));
        Assert.Single(Requests);
    }

    [Fact]
    public async Task A_service_account_that_is_made_anew_does_not_get_the_answer_of_the_old_one()
    {
        var provider = Provider("Global", further: Token);
        await AskAsync(provider, "a.example.test/app", PodOf("one", "reader"));
        await AskAsync(provider, "a.example.test/app", PodOf("one", "reader", uid: "new"));
        Assert.Equal(2, Requests.Length);
    }

    [Fact]
    public void All_mistakes_of_a_file_are_named_at_once()
    {
        File.WriteAllText(
            _folder["config.yaml"],
            """
            apiVersion: kubelet.config.k8s.io/v1
            kind: CredentialProviderConfig
            providers:
            - name: ../plugin
              apiVersion: v1
              matchImages: []
              defaultCacheDuration: soon
              arguments: [a]
            - name: missing
            """
        );
        var refused = Assert.Throws<UsageException>(() => ProviderSettings.Load(_folder.Path, _folder.Path, Assert.Fail));
        Assert.All(
            [
                "line 4: providers[0].name",
                "line 5: providers[0].apiVersion",
                "line 6:",
                "line 7:",
                "line 8:",
                "missing is not an executable file",
            ],
            words => Assert.Contains(words, refused.Message, StringComparison.Ordinal)
        );
    }

    private V1Pod PodOf(string account, string? role, string uid = "uid")
    {
        var pod = _cluster.Pod();
        pod.Spec.ServiceAccountName = account;
        var annotations = new Dictionary<string, string> { ["other"] = "private", [role is null ? "no" : "role"] = role ?? "" };
        _cluster
            .Objects.FindServiceAccountAsync("default", account, Arg.Any<CancellationToken>())
            .Returns(
                new V1ServiceAccount
                {
                    Metadata = new() { Uid = uid, Annotations = annotations },
                }
            );
        _cluster
            .Objects.CreateTokenAsync(pod, Arg.Any<V1ServiceAccountTokenProjection>(), Arg.Any<CancellationToken>())
            .Returns(call => new V1TokenRequestStatus { Token = $"{account} for {call.Arg<V1ServiceAccountTokenProjection>()!.Audience}" });
        return pod;
    }

    private PullCredentials Provider(string cacheKeyType, string? cacheDuration = null, string further = "", string password = "sesame")
    {
        var answer = new JsonObject
        {
            ["apiVersion"] = Version,
            ["kind"] = "CredentialProviderResponse",
            ["cacheKeyType"] = cacheKeyType,
            ["cacheDuration"] = cacheDuration,
            ["auth"] = JsonNode.Parse("""{"*.example.test": {"username": "u", "password": "PASSWORD"}, "other.test": {"username": "x"}}"""),
        };
        File.WriteAllText(_folder["answer"], answer.ToJsonString());
        File.WriteAllText(
            _folder["config.yaml"],
            $$"""
            apiVersion: kubelet.config.k8s.io/v1
            kind: CredentialProviderConfig
            providers:
            - name: plugin
              apiVersion: {{Version}}
              matchImages: ["*.example.test"]
              defaultCacheDuration: 1h
              args: [{{_folder.Path}}]
              env: [{name: WORD, value: {{password}} }]
              {{further}}
            """
        );
        var settings = Assert.Single(ProviderSettings.Load(_folder["config.yaml"], _folder.Path, Assert.Fail));
        return new([], [new(settings, _time, NullLogger.Instance)], NullLogger.Instance);
    }

    private Task<IReadOnlyList<Login>> AskAsync(PullCredentials credentials, string image, V1Pod? pod = null) =>
        credentials.ForAsync(_cluster.Objects, pod ?? Build.Pod(), image, TestContext.Current.CancellationToken);
}
