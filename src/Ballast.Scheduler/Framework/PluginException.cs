namespace Ballast.Scheduler.Framework;

/// <summary>A plugin could not do its work for a pod, which is retried after its backoff.</summary>
public sealed class PluginException(string message, Exception? cause = null) : Exception(message, cause);
