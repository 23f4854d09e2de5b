using System.Text.Json.Nodes;
using Ballast.ApiServer.Storage;

namespace Ballast.ApiServer.Registry;

/// <summary>What a write allocates or releases, such as a Service's addresses. That is committed in the write's own transaction.</summary>
/// <remarks>While etcd is full, a deletion leaves out each <see cref="Replacement"/>. So a repair loop has to make up for those.</remarks>
public interface IWriteEffects
{
    /// <summary>Writes nothing. It is called again if one of its conditions no longer holds.</summary>
    /// <param name="document">Gets what is allocated for it; null for a deletion.</param>
    /// <param name="old">Null for a creation.</param>
    Task<IReadOnlyList<WriteCondition>> PrepareAsync(
        ResourceRequest request,
        JsonObject? document,
        JsonObject? old,
        CancellationToken cancel
    );
}
