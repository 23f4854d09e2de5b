namespace Ballast.Admin.Configuration;

/// <summary>What <c>ballast config</c> prints. A test holds both to what <see cref="ClusterFile"/> reads.</summary>
public static class ClusterFileTexts
{
    public static string Example => Read("cluster.example.yaml");

    /// <summary>JSON Schema, draft 7, which is what editors know best.</summary>
    public static string Schema => Read("cluster.schema.json");

    private static string Read(string name)
    {
        using var reader = new StreamReader(typeof(ClusterFileTexts).Assembly.GetManifestResourceStream(name)!);
        return reader.ReadToEnd();
    }
}
