namespace Ballast.Kubelet.Runtimes;

/// <summary>What a runtime says that it can do. One that is too old to say can do none of it, and would ignore the request.</summary>
internal sealed record RuntimeFeatures(IReadOnlyList<RuntimeHandler> Handlers, bool SupplementalGroupsPolicy)
{
    public bool HasRecursiveReadOnlyMounts(string handler) => Handlers.Any(h => h.Name == handler && h.RecursiveReadOnlyMounts);

    public bool HasUserNamespaces(string handler) => Handlers.Any(h => h.Name == handler && h.UserNamespaces);
}

/// <param name="Name">Empty for the default.</param>
internal sealed record RuntimeHandler(string Name, bool RecursiveReadOnlyMounts, bool UserNamespaces);
