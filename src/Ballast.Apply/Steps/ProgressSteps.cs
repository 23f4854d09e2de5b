using Ballast.Admin;

namespace Ballast.Apply.Steps;

/// <summary>Shows the steps of an operation among those of <c>apply</c>.</summary>
internal sealed class ProgressSteps(IApplyProgress progress, string host = "") : ISteps
{
    public Task RunAsync(string title, Func<CancellationToken, Task<string>> work, CancellationToken cancel) =>
        progress.RunAsync(host, title.EndsWith($" {host}", StringComparison.Ordinal) ? title[..^(host.Length + 1)] : title, () =>
            work(cancel)
        );

    public void Print(string line) => progress.Warn(host, line);

    public void Warn(string sentence) => progress.Warn(host, sentence);
}
