using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Selectors;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Authorization.Webhook;

/// <summary>A request as the spec of a SubjectAccessReview.</summary>
internal static class AccessReviewSpec
{
    /// <summary>In v1, with its empty fields, so that match conditions can read them without <c>has()</c>.</summary>
    public static JsonObject Of(AuthorizationAttributes request)
    {
        var spec = new JsonObject
        {
            ["user"] = request.User.Name,
            ["groups"] = UserDocument.List(request.User.Groups),
            ["uid"] = request.User.Uid,
            ["extra"] = UserDocument.Extra(request.User),
        };
        if (request.IsResourceRequest)
            spec["resourceAttributes"] = Resource(request);
        else
            spec["nonResourceAttributes"] = new JsonObject { ["path"] = request.Path, ["verb"] = request.Verb };
        return spec;
    }

    /// <summary>Changes <paramref name="spec"/> into what a webhook of that version expects.</summary>
    public static JsonObject ForWebhook(JsonObject spec, string version)
    {
        spec.Object("resourceAttributes")?.WithoutEmpty();
        if (version == "v1beta1" && spec.Remove("groups", out var groups))
            spec["group"] = groups;
        return spec.WithoutEmpty();
    }

    private static JsonObject Resource(AuthorizationAttributes request)
    {
        var resource = new JsonObject
        {
            ["namespace"] = request.Namespace,
            ["verb"] = request.Verb,
            ["group"] = request.Group,
            ["version"] = request.Version,
            ["resource"] = request.Resource,
            ["subresource"] = request.Subresource,
            ["name"] = request.Name,
        };
        // On any other verb a selector narrows nothing, whatever the client sent.
        if (request.Verb is not ("list" or "watch" or "deletecollection"))
            return resource;
        try
        {
            Add(
                "fieldSelector",
                FieldSelector
                    .Parse(request.FieldSelector)
                    .Requirements.Select(r => Requirement(r.Field, r.IsEqual ? "In" : "NotIn", [r.Value]))
            );
            Add("labelSelector", LabelSelector.Parse(request.LabelSelector).Requirements.Select(Requirement));
        }
        catch (StatusException)
        {
            // Leaving out a selector that cannot be parsed asks for more access, never for less (KEP-4601).
        }
        return resource;

        void Add(string name, IEnumerable<JsonObject?> all)
        {
            if (new JsonArray([.. all.OfType<JsonObject>()]) is { Count: > 0 } requirements)
                resource[name] = new JsonObject { ["requirements"] = requirements };
        }
    }

    private static JsonObject? Requirement(LabelRequirement label) =>
        label.Operator switch
        {
            SelectorOperator.Equals or SelectorOperator.DoubleEquals => Requirement(label.Key, "In", label.Values),
            SelectorOperator.NotEquals => Requirement(label.Key, "NotIn", label.Values),
            SelectorOperator.GreaterThan or SelectorOperator.LessThan => null,
            var same => Requirement(label.Key, same.ToString(), label.Values),
        };

    private static JsonObject Requirement(string key, string comparison, IReadOnlyList<string> values) =>
        new()
        {
            ["key"] = key,
            ["operator"] = comparison,
            ["values"] = UserDocument.List(values),
        };
}
