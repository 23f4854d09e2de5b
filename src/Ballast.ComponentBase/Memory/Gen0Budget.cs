using Ballast.ComponentBase.Linux;

namespace Ballast.ComponentBase.Memory;

/// <summary>
/// Components collect their young generation every 12 MiB. A server with thousands of connections pauses far less if the collector may
/// raise that by how much survives. The runtime takes such a range only from the environment, and only at its start.
/// </summary>
public static class Gen0Budget
{
    private const string Least = "DOTNET_GCgen0size";
    private const string Most = "DOTNET_GCGen0MaxBudget";

    /// <summary>Sets the variables for this process's next start. False if they are set already, by the user or for this start.</summary>
    public static bool TryRequestRange() =>
        (Environment.GetEnvironmentVariable(Least) ?? Environment.GetEnvironmentVariable(Most)) is null
        && Libc.SetVariable(Least, $"{12 << 20:x}", 1) == 0
        && Libc.SetVariable(Most, $"{64 << 20:x}", 1) == 0;
}
