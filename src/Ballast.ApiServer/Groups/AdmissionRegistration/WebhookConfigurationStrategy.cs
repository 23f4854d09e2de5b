using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;
using Ballast.ComponentBase;

namespace Ballast.ApiServer.Groups.AdmissionRegistration;

/// <summary>Mutating and validating webhook configurations.</summary>
/// <param name="mutating">Mutating webhooks may be called again.</param>
/// <param name="version">Says whether webhooks get reviews.</param>
internal sealed class WebhookConfigurationStrategy(bool mutating, KubernetesVersion version) : ResourceStrategy
{
    public override void Default(JsonObject document)
    {
        foreach (var webhook in document.Objects("webhooks"))
        {
            webhook.SetDefault("failurePolicy", "Fail");
            webhook.SetDefault("matchPolicy", "Equivalent");
            webhook.SetDefault("namespaceSelector", new JsonObject());
            webhook.SetDefault("objectSelector", new JsonObject());
            webhook.SetDefault("timeoutSeconds", 10);
            if (mutating)
                webhook.SetDefault("reinvocationPolicy", "Never");
            foreach (var rule in webhook.Objects("rules"))
                rule.SetDefault("scope", "*");
            if (webhook.Object("clientConfig", "service") is { } service)
                service.SetDefault("port", 443);
        }
    }

    protected override IEnumerable<string> Warn(Field document) =>
        from webhook in document["webhooks"].Items
        from rule in webhook["rules"].Items
        where version.Has(VersionedBehavior.WebhooksSkipReviews)
        where rule["apiGroups"].Items.Any(apiGroup => apiGroup.Text is "authentication.k8s.io" or "authorization.k8s.io")
        from resource in rule["resources"].Items
        where resource.Text.EndsWith("reviews", StringComparison.Ordinal)
        select $"{resource.Path}: {resource.Text} are not sent to admission webhooks";

    protected override void Check(Field document)
    {
        document["webhooks"].UniqueItems("name");
        foreach (var webhook in document["webhooks"].Items)
            CheckWebhook(webhook);
    }

    private void CheckWebhook(Field webhook)
    {
        webhook["name"].FullyQualifiedName();
        foreach (var rule in webhook["rules"].Items)
            MatchRules.CheckRule(rule);
        webhook["failurePolicy"].OneOf("Fail", "Ignore");
        webhook["matchPolicy"].OneOf("Equivalent", "Exact");
        if (!webhook["sideEffects"].IsPresent)
            webhook["sideEffects"].Missing("must specify one of None, NoneOnDryRun");
        webhook["sideEffects"].OneOf("None", "NoneOnDryRun");
        if (webhook["timeoutSeconds"].Number is < 1 or > 30)
            webhook["timeoutSeconds"].Invalid("the timeout value must be between 1 and 30 seconds");
        if (mutating)
            webhook["reinvocationPolicy"].OneOf("IfNeeded", "Never");
        webhook["namespaceSelector"].LabelSelector();
        webhook["objectSelector"].LabelSelector();
        CheckClientConfig(webhook["clientConfig"]);
        if (!webhook["matchConditions"].IsEmpty)
            MatchRules.CheckConditions(webhook["matchConditions"], new(null));
        CheckVersions(webhook["admissionReviewVersions"]);
    }

    public static void CheckVersions(Field versions)
    {
        if (!versions.Required("must specify one of v1, v1beta1"))
            return;
        var seen = new HashSet<string>();
        foreach (var version in versions.Items)
        {
            if (seen.Add(version.Text))
                version.Invalid(ApiMachinery.Validation.NameRules.Dns1035Label(version.Text));
            else
                version.Invalid("duplicate version");
        }
        if (!seen.Contains("v1") && !seen.Contains("v1beta1"))
            versions.Invalid("must include at least one of v1, v1beta1");
    }

    public static void CheckClientConfig(Field config)
    {
        if (config["url"].IsPresent == config["service"].IsPresent)
        {
            config.Add(FieldError.Required(config.Path, "exactly one of url or service is required"));
            return;
        }
        if (config["url"].IsPresent)
            CheckUrl(config["url"]);
        else
            CheckService(config["service"]);
    }

    private static void CheckUrl(Field url)
    {
        const string Form = "; desired format: https://host[/path]";
        var parsed = Uri.TryCreate(url.Text, UriKind.Absolute, out var absolute) && !absolute.IsFile ? absolute : null;
        if (parsed is null && url.Text.Contains("://", StringComparison.Ordinal))
        {
            url.Missing($"url must be a valid URL: parse \"{url.Text}\": invalid host or port{Form}");
            return;
        }
        if (parsed?.Scheme != Uri.UriSchemeHttps)
            Refuse(parsed?.Scheme ?? "", $"'https' is the only allowed URL scheme{Form}");
        if (parsed is not { Host.Length: > 0 })
            Refuse("", $"host must be specified{Form}");
        if (parsed is { UserInfo.Length: > 0 })
            Refuse(parsed.UserInfo, "user information is not permitted in the URL");
        if (parsed is { Fragment: ['#', .. var fragment] })
            Refuse(fragment, "fragments are not permitted in the URL");
        if (parsed is { Query: ['?', .. var query] })
            Refuse(query, "query parameters are not permitted in the URL");

        void Refuse(string part, string why) => url.Add(FieldError.Invalid(url.Path, part, why));
    }

    private static void CheckService(Field service)
    {
        service["name"].Required();
        service["namespace"].Required();
        if (service["port"].Number is < 1 or > 65535)
            service["port"].Invalid("port is not valid: must be between 1 and 65535, inclusive");
        if (service["path"].Text is not ("" or "/"))
            CheckPath(service["path"]);
    }

    private static void CheckPath(Field path)
    {
        if (path.Text[0] != '/')
            path.Invalid("must start with a '/'");
        foreach (var (i, segment) in path.Text[1..^(path.Text.EndsWith('/') ? 1 : 0)].Split('/').Index())
        {
            if (segment.Length == 0)
                path.Invalid($"segment[{i}] may not be empty");
            else
                path.Invalid(NameRules.DnsSubdomain(segment).Select(problem => $"segment[{i}]: {problem}"));
        }
    }
}
