using Ballast.Apply.Plans;

namespace Ballast.Apply;

/// <summary>Is told what <c>apply</c> does. Hosts are worked on in parallel, so calls come from many threads.</summary>
public interface IApplyProgress
{
    /// <summary>Before anything is changed.</summary>
    void Planned(Plan plan);

    /// <summary>Runs the work, and shows its start and its end. A failure passes through.</summary>
    /// <param name="host">Empty for the whole cluster.</param>
    Task RunAsync(string host, string title, Func<Task> work);

    /// <param name="host">Empty for the whole cluster.</param>
    void Warn(string host, string sentence);
}
