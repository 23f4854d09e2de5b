using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Schemas;

namespace Ballast.ApiServer.Handlers;

/// <summary>What a request's body has to be.</summary>
/// <param name="Kind">Its apiVersion and kind.</param>
/// <param name="Schema">Its fields.</param>
/// <param name="IsCustom">Is it a custom resource?</param>
public sealed record BodyKind(GroupVersionKind Kind, Schema Schema, bool IsCustom)
{
    /// <exception cref="StatusException">NotImplemented: no built-in kind of that name.</exception>
    public static BodyKind BuiltIn(GroupVersionKind kind, ResourceScope parent) =>
        new(
            kind,
            (parent.Version.Catalog ?? SchemaCatalog.BuiltIn).Find(kind)
                ?? throw StatusException.NotImplemented($"{kind} is not known to this server"),
            false
        );
}
