using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Configuration;
using Ballast.ApiServer.Registry.Validation;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Flags;

namespace Ballast.ApiServer.Authorization;

/// <summary>The flags of authorization, apart from the modes.</summary>
/// <param name="ConfigFile"><c>--authorization-config</c>, which replaces the modes; empty without it.</param>
/// <param name="Webhook">What the <c>--authorization-webhook-*</c> flags amount to; null without them.</param>
public sealed record AuthorizationOptions(string ConfigFile = "", WebhookSettings? Webhook = null);

/// <summary>The authorizers of a server, in order (KEP-3221).</summary>
internal sealed record AuthorizationConfiguration(IReadOnlyList<AuthorizerSettings> Authorizers)
{
    private static readonly string[] Types = ["Node", "RBAC", "Webhook", "AlwaysAllow", "AlwaysDeny"];

    public static ConfigurationKind<AuthorizationConfiguration> Kind { get; } =
        new("AuthorizationConfiguration", FlagFile.ServerVersions) { Validate = document => Field.Collect(document, Check) };

    /// <exception cref="UsageException">An unknown or repeated mode, or none.</exception>
    public static AuthorizationConfiguration FromFlags(IReadOnlyList<string> modes, WebhookSettings? webhook)
    {
        if (modes.Count == 0)
            throw new UsageException("at least one authorization-mode must be passed");
        if (modes.Distinct().Count() < modes.Count)
            throw new UsageException($"authorization-mode [{string.Join(' ', modes)}] has mode specified more than once");
        if (modes.Except(Types).FirstOrDefault() is { } unknown)
            throw new UsageException($"authorization-mode \"{unknown}\" is not a valid mode (valid modes: {string.Join(", ", Types)})");
        if (modes.Contains("Webhook") == (webhook is null))
            throw new UsageException("authorization-mode Webhook and --authorization-webhook-config-file must be given together");
        return new([.. modes.Select(mode => new AuthorizerSettings(mode, "default", webhook))]);
    }

    private static void Check(Field root)
    {
        root["authorizers"].Required("at least one authorization mode must be defined");
        root["authorizers"].UniqueItems("name");
        HashSet<string> seen = [];
        foreach (var authorizer in root["authorizers"].Items)
        {
            var type = authorizer["type"];
            var webhook = authorizer["webhook"];
            type.RequiredOneOf(Types);
            if (authorizer["name"].Required())
                authorizer["name"].DnsSubdomain();
            if (type.Text == "Webhook")
                CheckWebhook(webhook);
            else if (!seen.Add(type.Text))
                type.Duplicate();
            else if (webhook.IsPresent)
                webhook.InvalidAsAWhole("may only be specified when type=Webhook");
        }
    }

    private static void CheckWebhook(Field webhook)
    {
        if (!webhook.Required("required when type=Webhook"))
            return;
        if (
            webhook["timeout"].Required()
            && GoDuration.TryParse(webhook["timeout"].Text, out var timeout)
            && timeout.TotalSeconds is <= 0 or > 30
        )
            webhook["timeout"].Invalid("must be > 0s and <= 30s");
        webhook["subjectAccessReviewVersion"].RequiredOneOf("v1", "v1beta1");
        webhook["failurePolicy"].RequiredOneOf("NoOpinion", "Deny");
        webhook["connectionInfo"]["type"].RequiredOneOf("KubeConfigFile");
        var kubeconfig = webhook["connectionInfo"]["kubeConfigFile"];
        var conditions = webhook["matchConditions"];
        if (kubeconfig.Required() && !Path.IsPathRooted(kubeconfig.Text))
            kubeconfig.Invalid("must be an absolute path");
        if (!conditions.IsEmpty)
            webhook["matchConditionSubjectAccessReviewVersion"].Required("required if match conditions are specified");
        webhook["matchConditionSubjectAccessReviewVersion"].UnlessEmpty().OneOf("v1");
        conditions.MaxItems(64);
        conditions.UniqueItems("expression");
        foreach (var condition in conditions.Items)
            IdentityExpressions.Request.Check(condition["expression"], isCondition: true);
    }
}

internal sealed record AuthorizerSettings(string Type, string Name, WebhookSettings? Webhook);

/// <summary>A webhook authorizer, with the fields of the configuration file.</summary>
public sealed record WebhookSettings(WebhookSettings.Connection ConnectionInfo, string SubjectAccessReviewVersion)
{
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(30);
    public TimeSpan AuthorizedTTL { get; init; } = TimeSpan.FromMinutes(5);
    public TimeSpan UnauthorizedTTL { get; init; } = TimeSpan.FromSeconds(30);
    public bool CacheAuthorizedRequests { get; init; } = true;
    public bool CacheUnauthorizedRequests { get; init; } = true;
    public string FailurePolicy { get; init; } = "NoOpinion";
    public string MatchConditionSubjectAccessReviewVersion { get; init; } = "v1";
    public IReadOnlyList<MatchCondition> MatchConditions { get; init; } = [];

    public sealed record Connection(string KubeConfigFile, string Type = "KubeConfigFile");

    public sealed record MatchCondition(string Expression);
}
