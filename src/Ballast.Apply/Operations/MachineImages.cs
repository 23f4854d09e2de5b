using System.Text.RegularExpressions;
using Ballast.Apply.Ssh;

namespace Ballast.Apply.Operations;

/// <summary>The images of one machine. Each method returns the names of those that it was about.</summary>
public sealed partial class MachineImages(SshHost host)
{
    private readonly HostBallast _ballast = new(host);

    public async Task<IReadOnlyList<string>> LoadAsync(Stream archive, CancellationToken cancel)
    {
        List<string> lines = [];
        await _ballast.StreamAsync(["image", "load", "-"], archive, lines.Add, cancel);
        return ImagesIn(string.Join('\n', lines));
    }

    public async Task<IReadOnlyList<string>> ListAsync(CancellationToken cancel) =>
        [.. (await _ballast.AskAsync<Listed[]>(["image", "list"], cancel)).Select(listed => listed.Image)];

    public async Task<IReadOnlyList<string>> RemoveAsync(string image, CancellationToken cancel)
    {
        var result = await _ballast.RunAsync(["image", "remove", "--", image], cancel);
        return result.ExitCode == 0 || result.Error.Contains(": there is no image ", StringComparison.Ordinal)
            ? ImagesIn(result.Output)
            : throw _ballast.Failure(result);
    }

    private static string[] ImagesIn(string output) => [.. Done().Matches(output).Select(match => match.Groups[1].Value)];

    [GeneratedRegex(@"^(\S+) is (?:loaded on|removed from) ", RegexOptions.Multiline)]
    private static partial Regex Done();

    private sealed record Listed(string Image);
}
