using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Admission.Matching;
using Ballast.ApiServer.Authorization;
using Ballast.ApiServer.Registry;
using Ballast.Cel;

namespace Ballast.ApiServer.Admission.Expressions;

/// <summary>
/// The variables that all expressions of one request share. They are made again only if the object or its version changes.
/// </summary>
internal sealed class ExpressionInputs(IAuthorizer authorizer)
{
    private (VersionedRequest Request, Dictionary<string, CelValue> Values)? _last;

    public async ValueTask<IReadOnlyDictionary<string, CelValue>> OfAsync(VersionedRequest request, CancellationToken cancel)
    {
        if (_last is { } last && last.Request == request)
            return last.Values;
        var attributes = request.Attributes;
        var checks = new ExpressionAuthorizer(authorizer, attributes.Request.User, cancel);
        var resource = new CelAccess
        {
            Group = attributes.Definition.Group,
            Resource = attributes.Definition.Resource,
            Subresource = attributes.Request.Subresource,
            Namespace = request.Request.Namespace,
            Name = attributes.Name,
        };
        var values = new Dictionary<string, CelValue>
        {
            ["object"] = ValueOf(request.Object),
            ["oldObject"] = ValueOf(request.OldObject),
            ["request"] = ValueOf(request.Request.Describe(request.Version)),
            ["namespaceObject"] = ValueOf(await request.Request.NamespaceAsync(cancel)),
            ["authorizer"] = CelAuthorizer.Of(checks),
            ["authorizer.requestResource"] = CelAuthorizer.ResourceCheck(checks, resource),
        };
        _last = (request, values);
        return values;
    }

    public static CelValue ValueOf(JsonObject? document) =>
        document is null ? CelValue.Null : CelValue.Of(JsonElement.Parse(Documents.Encode(document), JsonText.Stored), CelType.Dyn);
}
