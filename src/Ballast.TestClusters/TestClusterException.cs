namespace Ballast.TestClusters;

/// <summary>A cluster could not start or do what it was asked to. The message names the option, file or object at fault.</summary>
public sealed class TestClusterException : Exception
{
    internal TestClusterException(string message, Exception? inner = null)
        : base(message, inner) { }
}
