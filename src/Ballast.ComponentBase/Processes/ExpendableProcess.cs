namespace Ballast.ComponentBase.Processes;

/// <summary>For programs that Ballast starts by itself, beside etcd or a user's pods, which must never pay for them.</summary>
public static class ExpendableProcess
{
    /// <summary>Where the kernel groups processes by session, a nice value counts only within the session.</summary>
    private static string Script => EmbeddedScript.Read(typeof(ExpendableProcess), "expendable.sh");

    /// <summary>
    /// With a low priority, and as the first that the kernel kills when memory is short. It gets a session of its own, so that Ctrl-C
    /// reaches only the command, which then stops it.
    /// </summary>
    public static ProcessSpec AsExpendable(this ProcessSpec spec) =>
        spec with
        {
            Program = "setsid",
            Arguments = ["sh", "-c", Script, "sh", spec.Program, .. spec.Arguments],
        };
}
