using Ballast.ComponentBase.Processes;

namespace Ballast.Admin.Prerequisites;

/// <summary><c>snapshot restore</c>: etcdctl has it in etcd 3.4, etcdutl from 3.6 on, and both in 3.5.</summary>
public static class EtcdRestoreCommand
{
    public static ProcessSpec Of(string program, params IEnumerable<string> arguments) =>
        new(program, ["snapshot", "restore", .. arguments]) { Environment = variables => variables["ETCDCTL_API"] = "3" };

    /// <summary>The exit code does not tell: for an unknown command, the help of its parent is printed.</summary>
    /// <returns>Null if the program fails even at its help.</returns>
    public static async Task<bool?> IsInAsync(string program, CancellationToken cancel)
    {
        var help = await Of(program, "--help").RunAsync(cancel);
        return (help.Output + help.Error).Contains("--initial-cluster-token", StringComparison.Ordinal) ? true
            : help.ExitCode == 0 ? false
            : null;
    }
}
