namespace Ballast.ApiServer.Authentication.Jwt;

/// <summary>One entry of an AuthenticationConfiguration's <c>jwt</c>. A text that is not set is empty.</summary>
public sealed record JwtConfiguration(JwtIssuer Issuer, ClaimMappings ClaimMappings)
{
    public IReadOnlyList<ClaimRule> ClaimValidationRules { get; init; } = [];
    public IReadOnlyList<UserRule> UserValidationRules { get; init; } = [];
}

public sealed record JwtIssuer(
    string Url,
    IReadOnlyList<string> Audiences,
    string CertificateAuthority = "",
    string DiscoveryURL = "",
    string AudienceMatchPolicy = ""
);

public sealed record ClaimMappings(ClaimMapping Username)
{
    public ClaimMapping Groups { get; init; } = new();
    public ClaimMapping Uid { get; init; } = new();
    public IReadOnlyList<ExtraMapping> Extra { get; init; } = [];
}

/// <summary>A claim with a prefix, or an expression.</summary>
public sealed record ClaimMapping(string Claim = "", string Prefix = "", string Expression = "");

public sealed record ExtraMapping(string Key, string ValueExpression);

/// <summary>A claim with its required value, or an expression with its message.</summary>
public sealed record ClaimRule(string Claim = "", string RequiredValue = "", string Expression = "", string Message = "");

public sealed record UserRule(string Expression, string Message = "");
