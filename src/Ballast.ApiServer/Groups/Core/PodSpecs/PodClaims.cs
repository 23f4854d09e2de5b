using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Core;

/// <summary>The <c>resourceClaims</c> of a pod spec, and the references to them in its containers.</summary>
internal sealed class PodClaims(Field claims)
{
    private HashSet<string> Names => field ??= [.. claims.Items.Select(claim => claim["name"].Text)];

    public void Check()
    {
        if (!claims.IsPresent)
            return;
        claims.UniqueItems("name");
        foreach (var claim in claims.Items)
        {
            if (claim["name"].Required())
                claim["name"].DnsLabel();
            var existing = claim["resourceClaimName"];
            var template = claim["resourceClaimTemplateName"];
            existing.DnsSubdomain();
            template.DnsSubdomain();
            if (existing.IsPresent && template.IsPresent)
                claim.Invalid("at most one of `resourceClaimName` or `resourceClaimTemplateName` may be specified");
            else if (!existing.IsPresent && !template.IsPresent)
                claim.Invalid("must specify one of: `resourceClaimName`, `resourceClaimTemplateName`");
        }
    }

    /// <summary>A container may name a claim once for each of its requests.</summary>
    public void CheckUses(Field uses)
    {
        if (!uses.IsPresent)
            return;
        var seen = new HashSet<(string, string)>();
        foreach (var use in uses.Items)
        {
            var name = use["name"].At(use.Path);
            use["request"].DnsLabel();
            if (name.Required() && !Names.Contains(name.Text))
                name.Invalid("must be one of the names in pod.spec.resourceClaims");
            if (!seen.Add((name.Text, use["request"].Text)))
                name.Duplicate();
        }
        // The whole claim includes each of its requests.
        using var ratcheting = uses.Ratcheting();
        foreach (var use in uses.Items.Where(use => !use["request"].IsEmpty && seen.Contains((use["name"].Text, ""))))
            use["name"].At(use.Path).Duplicate();
    }
}
