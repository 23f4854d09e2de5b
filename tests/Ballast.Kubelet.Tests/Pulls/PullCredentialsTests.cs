using System.Text;
using Ballast.Kubelet.Pulls;
using Ballast.Testing;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;
using NSubstitute;

namespace Ballast.Kubelet.Tests.Pulls;

public sealed class PullCredentialsTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly PodsWithSecrets _cluster = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("example.test", "example.test/app:1", true)]
    [InlineData("https://example.test/v2/", "example.test/app", true)]
    [InlineData("http://example.test/v1/team", "example.test/team/app", true)]
    [InlineData("*.example.test", "eu.example.test/app", true)]
    [InlineData("app*.*.test", "apps.example.test/app", true)]
    [InlineData("*.example.test", "example.test/app", false)]
    [InlineData("*.example.test", "a.b.example.test/app", false)]
    [InlineData("example.test", "example.test.evil.test/app", false)]
    [InlineData("example.test:5000", "example.test:5000/app@sha256:00", true)]
    [InlineData("example.test:5000", "example.test/app", false)]
    [InlineData("example.test", "example.test:5000/app", false)]
    [InlineData("example.test/team", "example.test/other/app", false)]
    [InlineData("[::1]:5000", "[::1]:5000/app:1", true)]
    [InlineData("https://index.docker.io/v1/", "nginx:1", true)]
    [InlineData("docker.io/library", "nginx", true)]
    [InlineData("https://index.docker.io/v1/", "localhost/nginx", false)]
    [InlineData("https://index.docker.io/v1/", "example.test/nginx", false)]
    public async Task A_secret_is_for_the_images_that_match_its_server(string server, string image, bool matches) =>
        Assert.Equal(matches ? ["p"] : [], await PasswordsAsync(_cluster.Pod(("s", server, "p")), image));

    [Theory]
    [InlineData(".dockercfg", """{"example.test": {"auth": "dTpwOnE="}}""", "p:q")]
    [InlineData(".dockerconfigjson", """{"auths": {"example.test": {"auth": "dTpwOnE", "username": "u", "password": "x"}}}""", "p:q")]
    [InlineData(".dockerconfigjson", """{"auths": {"example.test": {"auth": "dTph"}, "example.test/app": {"auth": "dTpi"}}}""", "b", "a")]
    [InlineData(".dockerconfigjson", """{"auths": {"example.test": null, "example.test/": {"auth": "!"}}}""")]
    [InlineData(".dockerconfigjson", """{"auths": 5}""")]
    [InlineData("other", "{}")]
    public async Task Both_formats_are_read_and_the_most_specific_login_is_first(string key, string json, params string[] expected)
    {
        var pod = _cluster.Pod(("s", "", ""));
        var secret = new V1Secret
        {
            Metadata = new(),
            Data = new Dictionary<string, byte[]> { [key] = Encoding.UTF8.GetBytes(json) },
        };
        _cluster.Objects.FindSecretAsync("default", "s", Arg.Any<CancellationToken>()).Returns(secret);
        Assert.Equal(expected, await PasswordsAsync(pod, "example.test/app"));
    }

    [Fact]
    public async Task A_broken_secret_is_not_quoted_in_the_log()
    {
        var (pod, log, secret) = (_cluster.Pod(("s", "", "")), new Journal(), PodsWithSecrets.Secret("s", "", ""));
        secret.Data[".dockerconfigjson"] = [.. """{"auths": {"sesame": "sesame"""u8];
        _cluster.Objects.FindSecretAsync("default", "s", Arg.Any<CancellationToken>()).Returns(secret);

        await new PullCredentials([], [], log).ForAsync(_cluster.Objects, pod, "example.test/app", TestContext.Current.CancellationToken);

        Assert.DoesNotContain("sesame", Assert.Single(log.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_nodes_first_readable_configuration_follows_the_pods_secrets()
    {
        Directory.CreateDirectory(_folder[".docker"]);
        Directory.CreateDirectory(_folder["kubelet"]);
        File.WriteAllText(_folder["kubelet/config.json"], "{");
        File.WriteAllText(_folder[".docker/config.json"], """{"auths": {"example.test": {"username": "u", "password": "node"}}}""");
        File.WriteAllText(_folder[".dockercfg"], """{"example.test": {"username": "u", "password": "older"}}""");
        Assert.Equal(["own", "node"], await PasswordsAsync(_cluster.Pod(("s", "example.test", "own")), "example.test/app"));
    }

    private async Task<string[]> PasswordsAsync(V1Pod pod, string image)
    {
        var credentials = new PullCredentials(PullCredentials.DockerConfigs(_folder["kubelet"], _folder.Path), [], NullLogger.Instance);
        var logins = await credentials.ForAsync(_cluster.Objects, pod, image, TestContext.Current.CancellationToken);
        return [.. logins.Select(login => login.Credentials.Password)];
    }
}
