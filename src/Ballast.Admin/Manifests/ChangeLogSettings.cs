using Ballast.ApiMachinery.Quantities;
using Ballast.ComponentBase.Flags;

namespace Ballast.Admin.Manifests;

/// <summary>How much of the change log is kept.</summary>
public sealed record ChangeLogSettings(TimeSpan MaxAge, long MaxBytes)
{
    /// <summary>Small, because a control plane that keeps its own backups has them on etcd's disk.</summary>
    public static ChangeLogSettings Default { get; } = new(TimeSpan.FromDays(7), 2L << 30);

    /// <summary>As <see cref="With"/> reads them.</summary>
    public (string MaxAge, string MaxSize) Texts() =>
        (GoDuration.Format(MaxAge), Quantity.Of(MaxBytes, QuantityFormat.BinarySI).ToString());

    /// <summary>Those that are null stay.</summary>
    /// <exception cref="ClusterException">One is malformed, or too small to be meant.</exception>
    public ChangeLogSettings With(string? maxAge = null, string? maxSize = null) =>
        new(
            maxAge is null ? MaxAge
                : GoDuration.TryParse(maxAge, out var age) && age >= TimeSpan.FromHours(1) ? age
                : throw new ClusterException($"\"{maxAge}\" is not an age of the change log like 168h, of at least 1h", 2),
            maxSize is null ? MaxBytes
                : Quantity.TryParse(maxSize, out var size) && size.Value >= 16 << 20 ? size.Value
                : throw new ClusterException($"\"{maxSize}\" is not a size of the change log like 2Gi, of at least 16Mi", 2)
        );
}
