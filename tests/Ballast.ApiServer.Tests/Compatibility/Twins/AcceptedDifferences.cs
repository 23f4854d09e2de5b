using System.Text.RegularExpressions;

namespace Ballast.ApiServer.Tests.Compatibility.Twins;

/// <summary>The differences that are meant. Each has the words by which <c>docs/reference/differences.md</c> tells users of it.</summary>
internal static class AcceptedDifferences
{
    private const string OnlyUpstreamRefuses = @"here 20\d; upstream 422 ";

    public static IReadOnlyList<(string Words, string Pattern)> All { get; } =
    [
        ("a field of a disabled feature", "only here the warning .*(dropped, because|needs) the feature gate"),
        ("an alpha field that a later version has removed", "only here the warning .*unknown field.*nodeAllocatableResource"),
        ("a wrong `job-name` or `controller-uid` label", $"^Job create: {OnlyUpstreamRefuses}.*controller-uid"),
        ("an endpoint at a loopback address", $"^Endpoint.*{OnlyUpstreamRefuses}.*loopback range"),
        (
            "a node port outside the range, in a dry run",
            "^Service create: here 422 .*provided port is not in the valid range.*upstream 201"
        ),
        ("a ControllerRevision whose `data` is no object", "^ControllerRevision create: here 400 .*; upstream 422 data"),
        ("another spec for the mandatory", "create: here 409 .*; upstream 422 .*must equal the fixed value"),
        ("a `generation` or `qosClass` in a new object", @"create: \.(metadata\.generation is here nothing|status\.qosClass)"),
        ("a `deletionTimestamp` in an update", $"update: {OnlyUpstreamRefuses}metadata.deletionTimestamp"),
        ("annotations that stood for fields", @"preferAvoidPods|spec\.rollback\.version|preserve-zero-concurrency|template\.generation"),
        (
            "who owns a default, or a field that is dropped or null",
            @"managedFields.*f:(internalTrafficPolicy|requests|endpoints|ports) is here nothing"
        ),
        (
            "who owns a default, or a field that is dropped or null",
            @"^(CSINode|Node|ServiceAccount) .*managedFields.*f:(drivers|configSource|secrets)"
        ),
        (
            "warnings on an update",
            "^\\w+ update: only here the warning|^(ReplicationController|StatefulSet) update: only upstream the warning"
        ),
        (
            "a value that could never work",
            "here 422 .*(hostIP: |maximumVolumeSize: |limits.*greater than or equal to 0|must be Exists when|name: Too long).*upstream 20"
        ),
        ("an update that only repeats an empty list", @"^NetworkPolicy update: \.metadata\.generation"),
        (
            "an update of an immutable Secret or ConfigMap that repeats a null",
            $"^(Secret|ConfigMap) update: {OnlyUpstreamRefuses}(d|binaryD)ata: Forbidden"
        ),
        ("an update of a headless Service without `ipFamilies`", @"^Service update: \.spec\.ipFamilies"),
        ("`*` after another resource in a rule", "here 422 .*if '.' is present, must not specify other resources.*upstream 20"),
        ("an empty `rollingUpdate` of a DaemonSet", @"^DaemonSet .*updateStrategy\.rollingUpdate\.max\w+ is here nothing; upstream 0"),
        ("an entry of `managedFields` without fields", @"managedFields is here .*""fieldsV1"":\{\}"),
        (
            "`managedFields` of a new CertificateSigningRequest",
            @"^CertificateSigningRequest \w+: \.metadata\.managedFields.*upstream nothing"
        ),
        ("`&`, `<` and `>` in the keys of `managedFields`", @"managedFields.*k:\{.*([&<>]|\\u00(26|3c|3e)).* is here"),
        ("an init or ephemeral container runs again", $"^Pod update status: {OnlyUpstreamRefuses}.*may not be transitioned"),
        ("a Windows pod", $"^Pod update status: {OnlyUpstreamRefuses}.*user.linux: Forbidden"),
        ("a running container has no `resources`", $"^Pod update resize: {OnlyUpstreamRefuses}.*without support for resize"),
        ("a `resize` that is sent without the status", @"^Pod update resize: \.metadata\.managedFields is here .*""status"".*; upstream"),
        ("a `resize` that changes the QoS class through", "^Pod update resize: here 422 .*QOS Class.*upstream 200"),
        (
            "an empty term of `allowedTopologies`",
            $"^StorageClass \\w+: {OnlyUpstreamRefuses}allowedTopologies.*matchLabelExpressions: Duplicate"
        ),
        ("`runtimeClassName` cannot be a name", "^Pod create: here 403 .*RuntimeClass.*upstream 500"),
        ("get their defaults after admission", $"^Pod create: {OnlyUpstreamRefuses}spec.resources: Forbidden: HugePages require"),
        (
            "An access review may have metadata and malformed selectors",
            $@"^\w*SubjectAccessReview create: {OnlyUpstreamRefuses}(metadata|spec\.resourceAttributes\.\w+Selector)"
        ),
        ("gets no defaults from a LimitRange", "^Pod update resize: here 422 .*cannot be removed; upstream 200"),
        ("a new Node with a duplicate address", @"^Node create: here 422 status\.addresses.*Duplicate value.*upstream 201"),
        ("an allocation's binding conditions", $"^ResourceClaim update status: {OnlyUpstreamRefuses}.*binding(Failure)?Conditions"),
    ];

    /// <summary>OpenShift's build lets a Secret become one for TLS, and gives pods one more CA. Upstream's does neither.</summary>
    private const string OfPatchedBuilds =
        "^Secret update: here 422 type: .*kubernetes.io/tls.* field is immutable; upstream 200"
        + "|projected.sources is here .*openshift-service-ca.crt";

    public static bool Cover(string line) =>
        Regex.IsMatch(line, OfPatchedBuilds) || All.Any(accepted => Regex.IsMatch(line, accepted.Pattern));
}
