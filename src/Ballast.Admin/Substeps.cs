namespace Ballast.Admin;

/// <summary>The steps within a step that is reported elsewhere. Only warnings are passed on.</summary>
public sealed class Substeps(Action<string> warn) : ISteps
{
    public Task RunAsync(string title, Func<CancellationToken, Task<string>> work, CancellationToken cancel) => work(cancel);

    public void Print(string line) { }

    public void Warn(string sentence) => warn(sentence);
}
