using System.Globalization;
using System.IO.Compression;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Serialization;
using Ballast.ApiMachinery.Yaml;
using Ballast.Apply.AddOns;
using k8s.Models;

namespace Ballast.Apply.Charts;

/// <summary>One revision of a release, as Helm keeps it in a Secret.</summary>
internal sealed class ReleaseRecord(V1Secret secret)
{
    /// <summary>Helm's own limit is the size of a Secret, and this is how far that may unpack.</summary>
    private const int MostBytes = 64 << 20;

    public int Revision => Number("version") ?? 0;

    /// <summary><c>deployed</c>, <c>failed</c>, <c>pending-upgrade</c> and so on.</summary>
    public string Status => Label("status") ?? "";

    /// <summary>Empty if the Secret holds anything else than a release.</summary>
    public JsonObject Release => field ??= Decode();

    public string Manifest => Release.StringAt("manifest") ?? "";

    /// <exception cref="Admin.ClusterException">It is not YAML.</exception>
    public ReleaseContents Contents => field ??= ContentsOf(Release);

    public string? ChartName => Chart?.StringAt("name");

    public string? ChartVersion => Chart?.StringAt("version");

    /// <summary>The release was uninstalled here. An install after that marks it as superseded.</summary>
    public bool IsEnd =>
        Status == "uninstalled"
        || (Status == "superseded" && (Release["info"] as JsonObject)?.StringAt("description") == "superseded by new release");

    private JsonObject? Chart => (Release["chart"] as JsonObject)?["metadata"] as JsonObject;

    /// <param name="release">As Helm stores and prints it.</param>
    public static ReleaseContents ContentsOf(JsonObject release)
    {
        var space = release.StringAt("namespace") ?? "";
        var templates = (release["hooks"] as JsonArray ?? [])
            .OfType<JsonObject>()
            .Prepend(release)
            .Select(part => part.StringAt("manifest") ?? "");
        var definitions =
            from file in ((release["chart"] as JsonObject)?["files"] as JsonArray ?? []).OfType<JsonObject>()
            let name = file.StringAt("name") ?? ""
            where name.StartsWith("crds/", StringComparison.Ordinal) && Path.GetExtension(name) is ".yaml" or ".yml" or ".json"
            select Encoding.UTF8.GetString(Convert.FromBase64String(file.StringAt("data") ?? ""));
        return ReleaseContents.Of(In(templates), In(definitions));

        List<ClusterObject> In(IEnumerable<string> texts) => [.. texts.SelectMany(text => ClusterObject.In(text, space))];
    }

    public string? Label(string key) => secret.GetLabel(key);

    public int? Number(string label) => int.TryParse(Label(label), CultureInfo.InvariantCulture, out var number) ? number : null;

    /// <summary>The Secret with another status. Helm has no command that ends a pending revision.</summary>
    public V1Secret With(string status, string description)
    {
        var info = Release.ObjectAt("info");
        (info["status"], info["description"]) = (status, description);
        secret.SetLabel("status", status);
        return Encode();
    }

    /// <summary>The Secret with another manifest. An uninstall deletes all that is in it, whoever owns that now.</summary>
    public V1Secret WithOnly(IEnumerable<ClusterObject> objects, bool keepsHooks)
    {
        if (!keepsHooks)
            Release.Remove("hooks");
        Release["manifest"] = string.Concat(objects.Select(item => $"---\n{YamlWriter.Write(item.Document)}\n"));
        return Encode();
    }

    private V1Secret Encode()
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Optimal))
            gzip.Write(JsonCodec.Default.SerializeToUtf8Bytes(Release));
        secret.Data["release"] = Encoding.ASCII.GetBytes(Convert.ToBase64String(packed.ToArray()));
        return secret;
    }

    /// <summary>A release is JSON, in gzip, in base64.</summary>
    private JsonObject Decode()
    {
        if (secret.Data?.TryGetValue("release", out var text) != true)
            return [];
        try
        {
            using var packed = new MemoryStream(Convert.FromBase64String(Encoding.ASCII.GetString(text!)));
            using var json = new BinaryReader(new GZipStream(packed, CompressionMode.Decompress));
            return JsonNode.Parse(json.ReadBytes(MostBytes), null, JsonText.Stored) as JsonObject ?? [];
        }
        catch (Exception foreign) when (foreign is FormatException or InvalidDataException or JsonException)
        {
            return [];
        }
    }
}
