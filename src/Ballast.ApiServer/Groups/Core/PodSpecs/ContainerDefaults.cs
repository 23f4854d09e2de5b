using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Groups.Core;

internal static partial class ContainerDefaults
{
    private const int LongestReference = 1024;
    private const int LongestPath = 255;
    private const string Label = "[a-zA-Z0-9]+(-+[a-zA-Z0-9]+)*";
    private const string Host = $@"({Label}(\.{Label})*|\[[a-fA-F0-9:]+\])(:[0-9]+)?";
    private const string Segment = "[a-z0-9]+(([._]|__|-+)[a-z0-9]+)*";
    private const string Digest = "sha256:[a-f0-9]{64}|sha384:[a-f0-9]{96}|sha512:[a-f0-9]{128}";

    public static void Apply(JsonObject container)
    {
        container["imagePullPolicy"] ??= PullPolicyOf(container.Text("image"));
        container.SetDefault("resources", new JsonObject());
        container.SetDefault("terminationMessagePath", "/dev/termination-log");
        container.SetDefault("terminationMessagePolicy", "File");
        foreach (var port in container.Objects("ports"))
            port.SetDefault("protocol", "TCP");
        foreach (var variable in container.Objects("env"))
        {
            if (variable.Object("valueFrom", "fieldRef") is { } reference)
                reference.SetDefault("apiVersion", "v1");
            variable.Object("valueFrom", "fileKeyRef")?.SetDefault("optional", false);
        }
        foreach (var probe in (ReadOnlySpan<string>)["livenessProbe", "readinessProbe", "startupProbe"])
            ApplyToProbe(container.Object(probe));
        ApplyToHttp(container.Object("lifecycle", "postStart", "httpGet"));
        ApplyToHttp(container.Object("lifecycle", "preStop", "httpGet"));
    }

    /// <summary>
    /// The tag <c>latest</c> is pulled each time, and is implied without a tag or a digest. A placeholder such as <c>${IMAGE}</c> or
    /// <c>ko://app</c> is no reference, so it has no tag.
    /// </summary>
    public static string PullPolicyOf(string image) =>
        image.Length <= LongestReference && LatestImage().Match(image).Groups["path"].Length is > 0 and <= LongestPath
            ? "Always"
            : "IfNotPresent";

    private static void ApplyToProbe(JsonObject? probe)
    {
        if (probe is null)
            return;
        probe.SetWhereZero("timeoutSeconds", 1);
        probe.SetWhereZero("periodSeconds", 10);
        probe.SetWhereZero("successThreshold", 1);
        probe.SetWhereZero("failureThreshold", 3);
        ApplyToHttp(probe.Object("httpGet"));
        probe.Object("grpc")?.SetDefault("service", "");
    }

    private static void ApplyToHttp(JsonObject? action)
    {
        if (action is null)
            return;
        if (action.Text("path").Length == 0)
            action["path"] = "/";
        if (action.Text("scheme").Length == 0)
            action["scheme"] = "HTTP";
    }

    // 64 hexadecimal digits are the ID of an image, not a name.
    [GeneratedRegex(
        $@"^(?![a-f0-9]{{64}}\z)({Host}/)?(?<path>{Segment}(/{Segment})*)(:latest(@({Digest}))?)?\z",
        RegexOptions.ExplicitCapture
    )]
    private static partial Regex LatestImage();
}
