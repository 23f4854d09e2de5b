using Ballast.ApiServer.Authentication.Jwt;
using Ballast.ApiServer.Configuration;
using Ballast.ApiServer.Registry.Validation;
using Ballast.ComponentBase.Configuration;

namespace Ballast.ApiServer.Authentication;

/// <summary>The contents of <c>--authentication-config</c> (KEP-3331, KEP-4633).</summary>
internal sealed record AuthenticationConfiguration(AnonymousConfiguration? Anonymous = null)
{
    public IReadOnlyList<JwtConfiguration> Jwt { get; init; } = [];

    /// <exception cref="FormatException">Names every field that is wrong.</exception>
    public static AuthenticationConfiguration Read(ConfigurationField file, AuthenticationOptions flags) =>
        new ConfigurationKind<AuthenticationConfiguration>("AuthenticationConfiguration", FlagFile.ServerVersions)
        {
            Validate = document => Field.Collect(document, root => Check(root, flags)),
        }.Read(file);

    private static void Check(Field root, AuthenticationOptions flags)
    {
        var jwt = root["jwt"];
        var anonymous = root["anonymous"];
        JwtValidation.Check(jwt, flags.ServiceAccounts.Issuers);
        if (!jwt.IsEmpty && flags.External.Oidc is not null)
            jwt.Forbidden("cannot be combined with the --oidc-* flags");
        if (anonymous.IsPresent && !flags.Anonymous)
            anonymous.Forbidden("cannot be combined with --anonymous-auth");
        if (!anonymous["enabled"].IsTrue && !anonymous["conditions"].IsEmpty)
            anonymous["conditions"].InvalidAsAWhole("enabled should be set to true when conditions are defined");
        foreach (var condition in anonymous["conditions"].Items)
            condition["path"].Required();
    }
}

internal sealed record AnonymousConfiguration(bool Enabled)
{
    /// <summary>Empty for every path.</summary>
    public IReadOnlyList<Condition> Conditions { get; init; } = [];

    public bool Allows(string? path) => Enabled && (Conditions.Count == 0 || Conditions.Any(condition => condition.Path == path));

    internal sealed record Condition(string Path);
}
