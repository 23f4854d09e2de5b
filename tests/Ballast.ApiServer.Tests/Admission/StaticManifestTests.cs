using Ballast.ApiServer.Admission.Manifests;
using Ballast.ApiServer.Groups.AdmissionRegistration;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Tests.Versions;
using Ballast.ComponentBase;
using Ballast.ComponentBase.Waiting;
using Ballast.Testing;
using Ballast.Testing.ApiServer;
using Ballast.Testing.Etcd;

namespace Ballast.ApiServer.Tests.Admission;

public sealed class StaticManifestTests : IDisposable
{
    private const string Head = "apiVersion: admissionregistration.k8s.io/v1\n";

    private const string Policy =
        Head
        + """
            kind: ValidatingAdmissionPolicy
            metadata: {name: keep.static.k8s.io}
            spec:
              matchConstraints:
                resourceRules: [{apiGroups: ['*'], apiVersions: [v1], operations: [CREATE], resources: [configmaps, validatingadmissionpolicybindings]}]
              validations: [{expression: "object.metadata.name != 'bad'"}]

            """;

    private const string Binding =
        Head
        + """
            kind: ValidatingAdmissionPolicyBinding
            metadata: {name: keep.static.k8s.io}
            spec: {policyName: keep.static.k8s.io, validationActions: [Deny]}

            """;

    private const string Webhook =
        Head
        + """
            kind: ValidatingWebhookConfiguration
            metadata: {name: hook.static.k8s.io}
            webhooks:
            - {name: hook.example.com, sideEffects: None, admissionReviewVersions: [v1], clientConfig: {url: 'https://127.0.0.1:PORT'},
               rules: [{operations: [CREATE], apiGroups: [''], apiVersions: [v1], resources: [secrets]}]}

            """;

    private readonly string _folder = Directory.CreateTempSubdirectory("ballast-manifests-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Manifests_hold_from_the_start_guard_the_configuration_and_are_followed()
    {
        Write("policies/keep.yaml", $"{Policy}---\n{Binding}");
        Write("policies/notes.txt", "not a manifest");
        Write("webhooks/hook.yml", Webhook.Replace("PORT", $"{TestPort.Reserve()}"));
        Write(
            "admission.yaml",
            $$"""
            apiVersion: apiserver.config.k8s.io/v1
            kind: AdmissionConfiguration
            plugins:
            - name: ValidatingAdmissionPolicy
              configuration: {apiVersion: apiserver.config.k8s.io/v1, kind: ValidatingAdmissionPolicyConfiguration, staticManifestsDir: {{_folder}}/policies}
            - name: ValidatingAdmissionWebhook
              configuration: {apiVersion: apiserver.config.k8s.io/v1, kind: WebhookAdmissionConfiguration, staticManifestsDir: {{_folder}}/webhooks}
            """
        );
        await using var etcd = await EtcdCluster.StartAsync();
        var clock = new MovableClock();
        await using var server = await TestApiServer.StartAsync(
            etcd,
            o => o with { AdmissionControlConfigFile = $"{_folder}/admission.yaml" },
            time: clock
        );
        const string Bindings = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings";

        Assert.Equal((422, 201), (await CreateAsync("configmaps", "bad"), await CreateAsync("configmaps", "worse")));
        Assert.Equal(500, await CreateAsync("secrets", "any"));
        var guarded = await server.Admin.PostYamlAsync(
            Bindings,
            "{metadata: {name: bad}, spec: {policyName: p, validationActions: [Deny]}}"
        );
        Assert.Contains("'keep.static.k8s.io' denied request", guarded.Body.Text("message"), StringComparison.Ordinal);
        Assert.Empty((await server.Admin.ReadAsync(Bindings)).Body.Objects("items"));

        Write("policies/keep.yaml", $"{Policy.Replace("'bad'", "'worse'")}---\n{Binding}");
        await ReloadedAsync(async () => await CreateAsync("configmaps", "worse") == 422, "the changed policy");

        Write("policies/keep.yaml", Binding);
        await ReloadedAsync(
            async () =>
                (await server.Admin.GetStringAsync("/metrics", TestContext.Current.CancellationToken)).Contains(
                    "manifest_admission_config_controller_automatic_reloads_total{status=\"failure\",plugin=\"ValidatingAdmissionPolicy\"",
                    StringComparison.Ordinal
                ),
            "the failed reload"
        );
        Assert.Equal(422, await CreateAsync("configmaps", "worse"));

        Task ReloadedAsync(Func<Task<bool>> shows, string what) =>
            clock.SkipAsync(TimeSpan.FromSeconds(4), Eventually.TrueAsync(shows, what));

        async Task<int> CreateAsync(string resource, string name) =>
            (await server.Admin.PostYamlAsync($"/api/v1/namespaces/default/{resource}?dryRun=All", $"metadata: {{name: {name}}}")).Code;
    }

    [Theory]
    [InlineData(Policy, "keep.static.k8s.io", "keep", "its name must end with .static.k8s.io")]
    [InlineData(Policy, "spec:", "spec:\n  paramKind: {apiVersion: v1, kind: ConfigMap}", "can have no parameters")]
    [InlineData(Policy, "validations:", "validatons:", "unknown field \"spec.validatons\"")]
    [InlineData(Policy, "!=", "!!", "spec.validations[0].expression")]
    [InlineData(Policy + "---\n" + Policy, "-", "-", "there is another of this name")]
    [InlineData(Binding, "-", "-", "names a policy that is not in")]
    [InlineData(Policy, "kind: ValidatingAdmissionPolicy", "kind: MutatingAdmissionPolicy", "this plugin takes only")]
    [InlineData(Policy, "spec:", "spec: [", "wrong.yaml: ")]
    [InlineData(Webhook, "url: 'https://127.0.0.1:PORT'", "service: {namespace: a, name: b}", "use clientConfig.url")]
    public void A_wrong_manifest_is_named(string manifest, string part, string replacement, string problem)
    {
        Write("wrong.yaml", manifest.Replace(part, replacement));
        var folder = new ManifestFolder(
            _folder,
            manifest == Webhook
                ? [ValidatingWebhookConfigurations.Definition(KubernetesVersion.Latest)]
                : [ValidatingAdmissionPolicies.Definition, ValidatingAdmissionPolicyBindings.Definition],
            TimeProvider.System
        );

        Assert.Contains(problem, Assert.Throws<FormatException>(() => folder.Parse(folder.ReadText())).Message, StringComparison.Ordinal);
    }

    private void Write(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(_folder, name))!);
        File.WriteAllText(Path.Combine(_folder, name), text);
    }
}
