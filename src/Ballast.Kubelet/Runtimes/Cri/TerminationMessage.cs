using System.Text;
using Wire = global::Cri.V1;

namespace Ballast.Kubelet.Runtimes.Cri;

/// <summary>
/// What a container that ended says of it: in its own file or, if its spec allows that and it failed, at the end of its log.
/// </summary>
internal static class TerminationMessage
{
    private const int LongestMessage = 4096;
    private const int LongestFromLog = 2048;
    private const int MostLinesFromLog = 80;

    public static string Of(Wire.ContainerStatus status)
    {
        var said = Written(status);
        if (
            said.Length == 0
            && status.ExitCode != 0
            && status.Annotations.TryGetValue(CriLabels.TerminationMessagePolicy, out var policy)
            && policy == "FallbackToLogsOnError"
        )
            said = new CriLogFile(status.LogPath).Last(MostLinesFromLog, LongestFromLog);
        return status.Message.Length > 0 && said.Length > 0 ? $"{status.Message}: {said}" : status.Message + said;
    }

    private static string Written(Wire.ContainerStatus status)
    {
        if (
            !status.Annotations.TryGetValue(CriLabels.TerminationMessagePath, out var path)
            || status.Mounts.FirstOrDefault(m => m.ContainerPath == path) is not { } mount
            || !File.Exists(mount.HostPath)
        )
            return "";
        // The container controls this file, so read no more than may be reported.
        using var file = File.OpenRead(mount.HostPath);
        if (file.Length > LongestMessage)
            file.Position = file.Length - LongestMessage;
        var bytes = new byte[LongestMessage];
        return Encoding.UTF8.GetString(bytes, 0, file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false));
    }
}
