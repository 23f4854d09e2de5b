using Ballast.ApiServer.Admission;
using Ballast.ApiServer.Admission.Plugins.PodSecurity;
using Ballast.ApiServer.Audit;
using Ballast.ApiServer.Authorization;
using Ballast.ApiServer.Configuration;
using Ballast.ApiServer.Storage.Encryption;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Configuration;
using Ballast.Testing;
using Ballast.Testing.Files;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.ApiServer.Tests.Configuration;

public sealed class ServerFilesTests
{
    private const string Admission = """
        apiVersion: apiserver.config.k8s.io/v1
        kind: AdmissionConfiguration
        plugins:
        - name: PodSecurity
          configuration:
            apiVersion: pod-security.admission.config.k8s.io/v1
            kind: PodSecurityConfiguration
            defaults:
              enforce: baseline
            exemptions:
              namespaces: [kube-system]
        """;

    private static readonly ComponentContext Quiet = new(NullLoggerFactory.Instance, TimeProvider.System);

    [Fact]
    public void The_settings_of_a_plugin_are_named_by_their_line_in_the_outer_file() =>
        Assert.Contains(
            "line 9: plugins[0].configuration.defaults.enforce: Invalid value: \"basic\"",
            Assert.Throws<UsageException>(() => ReadAdmission(Admission.Replace("baseline", "basic", StringComparison.Ordinal))).Message,
            StringComparison.Ordinal
        );

    [Fact]
    public void No_admission_file_ends_in_another_exception() => SpoiledFiles.Check<UsageException>(Admission, ReadAdmission, count: 500);

    [Fact]
    public void No_audit_policy_ends_in_another_exception() =>
        SpoiledFiles.Check<FormatException>(
            """
            apiVersion: audit.k8s.io/v1
            kind: Policy
            omitStages: [RequestReceived]
            rules:
            - level: None
              nonResourceURLs: [/healthz]
            - level: Metadata
              resources:
              - group: apps
                resources: [deployments]
            """,
            text => AuditPolicy.Kind.Read(Document(text))
        );

    [Fact]
    public void No_encryption_file_ends_in_another_exception() =>
        SpoiledFiles.Check<FormatException>(
            """
            apiVersion: apiserver.config.k8s.io/v1
            kind: EncryptionConfiguration
            resources:
            - resources: [secrets]
              providers:
              - aesgcm:
                  keys: [{name: a, secret: AAAAAAAAAAAAAAAAAAAAAA==}]
              - kms: {apiVersion: v2, name: a, endpoint: unix:///a, timeout: 1s}
              - identity: {}
            """,
            text => EncryptionConfiguration.Read(Document(text))
        );

    [Fact]
    public void No_authorization_file_ends_in_another_exception() =>
        SpoiledFiles.Check<FormatException>(
            """
            apiVersion: apiserver.config.k8s.io/v1
            kind: AuthorizationConfiguration
            authorizers:
            - {type: RBAC, name: rbac}
            - type: Webhook
              name: hook
              webhook:
                timeout: 3s
                subjectAccessReviewVersion: v1
                matchConditionSubjectAccessReviewVersion: v1
                failurePolicy: Deny
                connectionInfo: {type: KubeConfigFile, kubeConfigFile: /hook.conf}
                matchConditions:
                - expression: has(request.user)
            """,
            text => AuthorizationConfiguration.Kind.Read(Document(text))
        );

    [Fact]
    public void No_kubeconfig_of_a_webhook_ends_in_another_exception() =>
        SpoiledFiles.Check<FormatException>(
            "clusters:\n- cluster:\n    server: https://127.0.0.1:1\n    certificate-authority-data: ''\nusers:\n- user:\n    token: a",
            text =>
            {
                using var file = new TemporaryFile(text);
                using var client = WebhookKubeconfig.Load(file.Path, Quiet).Client;
            },
            count: 500
        );

    [Fact]
    public void The_user_of_a_webhook_need_not_exist()
    {
        using var file = new TemporaryFile(
            """
            current-context: a
            contexts: [{name: a, context: {cluster: a, user: gone}}]
            clusters: [{name: a, cluster: {server: "https://127.0.0.1:1"}}]
            users: []
            """
        );
        using var log = new RecordedLog();
        var webhook = WebhookKubeconfig.Load(file.Path, new(log, TimeProvider.System));
        using var client = webhook.Client;
        using var request = webhook.Post(default);
        Assert.Null(request.Headers.Authorization);
        Assert.Contains("there is no user \"gone\"", Assert.Single(log.Lines), StringComparison.Ordinal);
    }

    private static ConfigurationField Document(string text) => ConfigurationFile.Parse(text, "f").Document();

    private static void ReadAdmission(string text)
    {
        using var file = new TemporaryFile(text);
        _ = new AdmissionConfiguration(file.Path, Quiet).Optional("PodSecurity", PodSecurityConfiguration.Read);
    }
}
