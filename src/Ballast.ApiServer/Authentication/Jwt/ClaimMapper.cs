using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Serialization;
using Ballast.Cel;

namespace Ballast.ApiServer.Authentication.Jwt;

/// <summary>Turns the claims of a verified token into a user, and holds both to the configured rules.</summary>
internal sealed class ClaimMapper(JwtConfiguration configuration)
{
    private readonly Rule[] _claimRules = [.. configuration.ClaimValidationRules.Select(RuleOf)];
    private readonly Rule[] _userRules =
    [
        .. configuration.UserValidationRules.Select(rule => RuleOf(IdentityExpressions.User, rule.Expression, rule.Message)),
    ];
    private readonly Mapping _username = new("username", configuration.ClaimMappings.Username);
    private readonly Mapping _groups = new("groups", configuration.ClaimMappings.Groups);
    private readonly Mapping _uid = new("uid", configuration.ClaimMappings.Uid);
    private readonly Mapping[] _extra =
    [
        .. configuration.ClaimMappings.Extra.Select(e => new Mapping(e.Key, new(Expression: e.ValueExpression))),
    ];

    /// <exception cref="StatusException">Unauthorized, with the reason.</exception>
    public UserInfo UserOf(JsonElement claims)
    {
        Check(_claimRules, claims);
        if (
            configuration.ClaimMappings.Username.Claim == "email"
            && claims.TryGetProperty("email_verified", out var verified)
            && verified.ValueKind != JsonValueKind.True
        )
            throw Refusal("email not verified");

        var username = _username.One(claims);
        var groups = _groups.Many(claims);
        var uid = _uid.IsSet ? _uid.One(claims) : "";
        var extra = _extra.Select(mapping => (mapping.Name, Values: mapping.Many(claims))).Where(e => e.Values.Count > 0).ToDictionary();
        if (Claim(claims, "jti") is { Kind: CelKind.String } id)
            extra["authentication.kubernetes.io/credential-id"] = [$"JTI={id.AsString}"];
        // Before system:authenticated is added: rules commonly forbid every group that begins with "system:".
        if (_userRules.Length > 0)
            Check(
                _userRules,
                JsonCodec.Default.SerializeToElement(
                    new JsonObject
                    {
                        ["username"] = username,
                        ["uid"] = uid,
                        ["groups"] = groups.ToJsonArray(),
                        ["extra"] = JsonCodec.Default.SerializeToNode(extra),
                    }
                )
            );
        return UserInfo.Authenticated(username, groups) with { Uid = uid, Extra = extra };
    }

    private static void Check(Rule[] rules, JsonElement subject)
    {
        foreach (var rule in rules)
        {
            if (rule.Holds(subject) is not { Kind: CelKind.Bool, AsBool: true } and var value)
                throw Refusal(value.IsError ? $"{rule.Otherwise} ({value.AsError})" : rule.Otherwise);
        }
    }

    private static Rule RuleOf(ClaimRule rule) =>
        rule.Claim.Length == 0
            ? RuleOf(IdentityExpressions.Claims, rule.Expression, rule.Message)
            : new(
                claims => CelValue.Of(Claim(claims, rule.Claim) == CelValue.Of(rule.RequiredValue)),
                $"required claim {rule.Claim} is missing or does not match"
            );

    private static Rule RuleOf(IdentityExpressions language, string expression, string message) =>
        new(language.Compile(expression), $"validation expression '{expression}' failed: {message}");

    private static CelValue Claim(JsonElement claims, string name) =>
        name.Length > 0 && claims.TryGetProperty(name, out var value) ? CelValue.Of(value, CelType.Dyn) : CelValue.Null;

    private static StatusException Refusal(string why) => StatusException.Unauthorized($"oidc: {why}");

    private sealed record Rule(Func<JsonElement, CelValue> Holds, string Otherwise);

    private sealed class Mapping(string name, ClaimMapping mapping)
    {
        private readonly Func<JsonElement, CelValue>? _expression =
            mapping.Expression.Length > 0 ? IdentityExpressions.Claims.Compile(mapping.Expression) : null;

        public string Name => name;

        public bool IsSet => _expression is not null || mapping.Claim.Length > 0;

        public string One(JsonElement claims) =>
            Text(Read(claims)) is { Length: > 0 } text ? mapping.Prefix + text : throw Refusal($"the {name} is empty");

        public IReadOnlyList<string> Many(JsonElement claims)
        {
            var value = Read(claims);
            IEnumerable<CelValue> values = value.Kind switch
            {
                CelKind.Null => [],
                CelKind.List => value.AsList.ToArray(),
                _ => [value],
            };
            return [.. values.Select(Text).Where(text => text.Length > 0).Select(text => mapping.Prefix + text)];
        }

        private CelValue Read(JsonElement claims) => _expression?.Invoke(claims) ?? Claim(claims, mapping.Claim);

        private string Text(CelValue value) =>
            value.Kind == CelKind.String
                ? value.AsString
                : throw Refusal($"cannot map {name}: {(value.IsError ? value.AsError : $"expected a string, got {value.Type}")}");
    }
}
