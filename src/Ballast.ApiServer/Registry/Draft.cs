using System.Text.Json.Nodes;
using Ballast.ApiServer.Storage;

namespace Ballast.ApiServer.Registry;

/// <summary>
/// An object that is being created: a tree while it is worked on, and only JSON while its write waits for etcd. The collector would
/// otherwise copy the trees of all writes in flight. <c>WaitingWriteTests</c> checks that none is held.
/// </summary>
internal sealed class Draft(JsonObject document)
{
    private JsonObject? _tree = document;
    private StoredObject? _encoded;

    /// <summary>Parsed again if a write has failed. Do not keep it in a variable across the commit.</summary>
    public JsonObject Document => _tree ??= _encoded!.ToDocument();

    /// <summary>Lets go of the tree.</summary>
    public StoredObject Encode(string key)
    {
        _encoded = new(key, 0, Documents.Encode(Document));
        _tree = null;
        return _encoded;
    }
}
