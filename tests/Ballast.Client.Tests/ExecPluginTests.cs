using k8s;
using k8s.Exceptions;

namespace Ballast.Client.Tests;

public sealed class ExecPluginTests
{
    private const string Version = "client.authentication.k8s.io/v1";

    [Theory]
    [InlineData("2100-01-01T00:00:00.123456789Z", true)]
    [InlineData("2001-01-01T00:00:00+01:00", false)]
    public async Task A_token_is_kept_until_it_expires(string expires, bool isKept)
    {
        var config = With(
            $$"""printf '{"apiVersion": "{{Version}}", "status": {"token": "%s", "expirationTimestamp": "{{expires}}"} }' $WHO-$$"""
        );

        Assert.StartsWith("ann-", config.AccessToken, StringComparison.Ordinal);
        var header = await config.TokenProvider.GetAuthenticationHeaderAsync(TestContext.Current.CancellationToken);
        Assert.Equal(isKept, header.Parameter == config.AccessToken);
    }

    [Theory]
    [InlineData("exit 7", "exit code 7")]
    [InlineData("echo secret", "printed no ExecCredential")]
    [InlineData("echo $KUBERNETES_EXEC_INFO", "printed no token or certificate")]
    public void A_failure_is_named(string script, string why) =>
        Assert.Matches(why, Assert.Throws<KubeConfigException>(() => With(script)).Message);

    private static KubernetesClientConfiguration With(string script) =>
        KubeconfigReader
            .Parse(
                $$"""
                current-context: c
                contexts: [{name: c, context: {cluster: c, user: u} }]
                clusters: [{name: c, cluster: {server: 'https://127.0.0.1:1'} }]
                users:
                - name: u
                  user:
                    exec:
                      apiVersion: {{Version}}
                      provideClusterInfo: false
                      env: [{name: WHO, value: ann}]
                      command: sh
                      args:
                      - -c
                      - |
                        {{script}}
                """,
                "config"
            )
            .Config;
}
