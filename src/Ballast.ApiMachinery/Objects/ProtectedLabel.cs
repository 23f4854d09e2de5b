namespace Ballast.ApiMachinery.Objects;

/// <summary>The label of objects that cannot be deleted.</summary>
public static class ProtectedLabel
{
    public const string Name = "ballast.dev/protected";

    public static bool Protects(string? value) => value is not (null or "false");
}
