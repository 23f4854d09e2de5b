namespace Ballast.Client;

/// <summary>A watch cannot resume and the client must relist (a 410, as a response or as an event).</summary>
public sealed class WatchExpiredException(string message) : Exception(message);
