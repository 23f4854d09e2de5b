namespace Ballast.Laboratory.Rehearsals.Checks;

/// <summary>Objects that no longer read or validate.</summary>
internal static class ObjectChecks
{
    /// <param name="behindKms">Keys of objects that are no worse for being unreadable here.</param>
    public static IEnumerable<Finding> Unreadable(StoredState backup, IReadOnlySet<string> behindKms) =>
        from item in backup.Items.Values
        where item.Unreadable is not null && !behindKms.Contains(item.Key)
        // No server reads what a deleted CRD has left behind.
        where item.IsServed || backup.Items.ContainsKey($"apiextensions.k8s.io/customresourcedefinitions/{item.Resource}")
        select new Finding("unreadable", Breaks: true, item.Resource, item.Name, $"no API server becomes ready with it: {item.Unreadable}");

    /// <summary>
    /// An object that cannot be updated stops its controller, whichever build has let it in. What a new object would be refused for counts
    /// only if the upgrade brings it: no stored Job or running Pod passes as a new one.
    /// </summary>
    public static IEnumerable<Finding> Invalid(StoredState before, StoredState after) =>
        from item in after.Readable
        let old = before.Find(item.Key)
        where old is not null
        let problem = First("cannot be updated", item.UpdateErrors ?? [])
            ?? First("cannot be created again", (item.CreateErrors ?? []).ExceptBy((old.CreateErrors ?? []).Keys, error => error.Key))
        // What a controller has made is mended in its owner.
        where problem is not null && (item.UpdateErrors is not null || item.Controller is null)
        select new Finding("invalid", Breaks: true, item.Resource, item.Name, problem);

    private static string? First(string consequence, IEnumerable<KeyValuePair<string, string>> errors) =>
        errors
            .Select(error => error.Key.Length == 0 ? $"{consequence}: {error.Value}" : $"{consequence}: {error.Key}: {error.Value}")
            .FirstOrDefault();
}
