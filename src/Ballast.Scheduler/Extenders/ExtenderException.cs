namespace Ballast.Scheduler.Extenders;

/// <summary>An extender could not be reached, or answered with an error. The pod is retried after its backoff.</summary>
public sealed class ExtenderException(string message, Exception? cause = null) : Exception(message, cause);
