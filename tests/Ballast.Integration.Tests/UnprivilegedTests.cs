using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests;

/// <summary>A user without root, on a machine where root has clusters too.</summary>
public sealed class UnprivilegedTests
{
    /// <summary>Runs in namespaces of its own, which end with it. The program is mounted where anybody can reach it.</summary>
    private const string UpAndDown = """
        set -e
        ip link set lo up
        mount -t tmpfs none /run
        mkdir -p /run/netns /run/ballast/faults /run/program /run/home
        mount --bind "$(dirname "$1")" /run/program
        chown 65534 /run/home
        cd /run/ballast/faults && touch $(seq -f %g.lock 0 255)
        echo prepared
        ballast() { setpriv --reuid=65534 --regid=65534 --clear-groups env -i PATH="$PATH" HOME=/run/home /run/program/ballast "$@"; }
        ballast up --control-planes 1 --workers 0 --wait 1s || :
        ballast down
        """;

    [Fact]
    public async Task Down_leaves_the_networks_of_root_alone()
    {
        string[] namespaces = ["--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"];

        var result = await Shell.RunAsync("unshare", [.. namespaces, "sh", "-c", UpAndDown, "sh", TestCluster.Program]);

        Assert.SkipUnless(result.Lines.Contains("prepared"), $"this needs root and namespaces: {result.Error}");
        Assert.Contains("Delete the data", result.MustSucceed().Error, StringComparison.Ordinal);
    }
}
