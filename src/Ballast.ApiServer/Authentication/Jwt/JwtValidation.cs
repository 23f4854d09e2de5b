using System.Text.RegularExpressions;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Configuration;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Authentication.Jwt;

/// <summary>Checks the <c>jwt</c> list of an AuthenticationConfiguration, in upstream's words.</summary>
internal static partial class JwtValidation
{
    public static void Check(Field all, IReadOnlyList<string> serviceAccountIssuers)
    {
        all.MaxItems(64);
        HashSet<string> seen = [];
        foreach (var jwt in all.Items)
        {
            var url = jwt["issuer"]["url"];
            if (url.Required() && !seen.Add(url.Text))
                url.Duplicate();
            if (serviceAccountIssuers.Contains(url.Text))
                url.Invalid($"URL must not overlap with disallowed issuers: [{string.Join(' ', serviceAccountIssuers)}]");
            CheckIssuer(jwt["issuer"]);
            CheckRules(jwt);
            CheckMappings(jwt["claimMappings"]);
            CheckEmailIsVerified(jwt);
        }
    }

    /// <summary>Null if <paramref name="text"/> can be an issuer's URL.</summary>
    public static string? UrlProblem(string text) =>
        (Uri.TryCreate(text, UriKind.Absolute, out var url) ? url : null) switch
        {
            not { Scheme: "https" } => "URL scheme must be https",
            { UserInfo.Length: > 0 } => "URL must not contain a username or password",
            { Query.Length: > 0 } => "URL must not contain a query",
            { Fragment.Length: > 0 } => "URL must not contain a fragment",
            _ => null,
        };

    private static void CheckIssuer(Field issuer)
    {
        foreach (var url in new[] { issuer["url"], issuer["discoveryURL"] })
        {
            if (!url.IsEmpty && UrlProblem(url.Text) is { } problem)
                url.Invalid(problem);
        }
        if (!issuer["url"].IsEmpty && issuer["discoveryURL"].Text.TrimEnd('/') == issuer["url"].Text.TrimEnd('/'))
            issuer["discoveryURL"].Invalid("discoveryURL must be different from URL");
        var audiences = issuer["audiences"];
        var policy = issuer["audienceMatchPolicy"];
        var authority = issuer["certificateAuthority"];
        audiences.Required($"at least one {audiences.Path} is required");
        audiences.UniqueTexts();
        foreach (var audience in audiences.Items)
            audience.Required();
        if (audiences.Items.Count() > 1 && policy.Text != "MatchAny")
            policy.Add(FieldError.Invalid(policy.Path, policy.Text, "audienceMatchPolicy must be MatchAny for multiple audiences"));
        else if (policy.Text is not ("" or "MatchAny"))
            policy.Invalid("audienceMatchPolicy must be empty or MatchAny for single audience");
        try
        {
            if (!authority.IsEmpty)
                OutboundHttps.Certificates(authority.Text);
        }
        catch (FormatException wrong)
        {
            authority.Add(FieldError.Invalid(authority.Path, "<omitted>", wrong.Message));
        }
    }

    private static void CheckRules(Field jwt)
    {
        jwt["claimValidationRules"].UniqueItems("claim");
        jwt["claimValidationRules"].UniqueItems("expression");
        jwt["userValidationRules"].UniqueItems("expression");
        foreach (var rule in jwt["claimValidationRules"].Items)
        {
            CheckClaimOrExpression(rule, isCondition: true);
            if (!rule["claim"].IsEmpty && !rule["message"].IsEmpty)
                rule["message"].Invalid("may not be specified when claim is set");
            if (!rule["expression"].IsEmpty && !rule["requiredValue"].IsEmpty)
                rule["requiredValue"].Invalid("may not be specified when expression is set");
        }
        foreach (var rule in jwt["userValidationRules"].Items)
            IdentityExpressions.User.Check(rule["expression"], isCondition: true);
    }

    private static void CheckMappings(Field mappings)
    {
        var username = mappings["username"];
        var groups = mappings["groups"];
        var uid = mappings["uid"];
        foreach (var mapping in new[] { groups, uid }.Where(m => !m["claim"].IsEmpty || !m["expression"].IsEmpty).Prepend(username))
            CheckClaimOrExpression(mapping, isCondition: false);
        foreach (var mapping in new[] { username, groups })
        {
            if (!mapping["claim"].IsEmpty && !mapping["prefix"].IsPresent)
                mapping["prefix"].Missing("prefix is required when claim is set. It can be set to an empty string to disable prefixing");
            if (!mapping["expression"].IsEmpty && mapping["prefix"].IsPresent)
                mapping["prefix"].Invalid("may not be specified when expression is set");
        }
        if (uid["prefix"].IsPresent)
            uid["prefix"].Forbidden("a uid has no prefix");

        mappings["extra"].UniqueItems("key");
        foreach (var extra in mappings["extra"].Items)
        {
            var key = extra["key"];
            if (key.Required())
                key.DomainPrefixedPath();
            if (key.Text.Any(char.IsUpper))
                key.Invalid("must be lowercase");
            if (key.Text.Split('/')[0].Split('.') is [.., "k8s" or "kubernetes", "io"])
                key.Invalid("k8s.io, kubernetes.io and their subdomains are reserved for Kubernetes use");
            IdentityExpressions.Claims.Check(extra["valueExpression"], isCondition: false);
        }
    }

    private static void CheckClaimOrExpression(Field owner, bool isCondition)
    {
        if (owner["claim"].IsEmpty && owner["expression"].IsEmpty)
            owner.Missing("claim or expression is required");
        else if (owner["claim"].IsEmpty)
            IdentityExpressions.Claims.Check(owner["expression"], isCondition);
        else if (!owner["expression"].IsEmpty)
            owner.InvalidAsAWhole("claim and expression can't both be set");
    }

    // Many providers let their users enter any address.
    private static void CheckEmailIsVerified(Field jwt)
    {
        var username = jwt["claimMappings"]["username"]["expression"];
        var all = jwt["claimValidationRules"]
            .Items.Select(rule => rule["expression"])
            .Concat(jwt["claimMappings"]["extra"].Items.Select(extra => extra["valueExpression"]))
            .Append(username);
        if (Email().IsMatch(username.Text) && !all.Any(expression => expression.Text.Contains("email_verified", StringComparison.Ordinal)))
            username.Invalid(
                "claims.email_verified must be used in claimMappings.username.expression or claimMappings.extra[*].valueExpression or "
                    + "claimValidationRules[*].expression when claims.email is used in claimMappings.username.expression"
            );
    }

    [GeneratedRegex(@"\bclaims\.\??email\b")]
    private static partial Regex Email();
}
