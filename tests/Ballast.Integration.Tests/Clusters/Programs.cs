using Ballast.ComponentBase.Processes;

namespace Ballast.Integration.Tests.Clusters;

/// <summary>Programs that <c>eng/conda-programs</c> installs where it can.</summary>
internal static class Programs
{
    /// <summary>Its full path. Skips the test if it is not in the PATH.</summary>
    public static string Require(string name)
    {
        var path = InstalledPrograms.Find(name);
        Assert.SkipWhen(path is null, $"it needs {name} in the PATH, or micromamba to install it");
        return path;
    }
}
