namespace Ballast.ApiServer.Backends;

/// <summary>A webhook gave no usable answer.</summary>
internal sealed class WebhookException(string message) : Exception(message)
{
    /// <summary>There was no connection to send the review over, so nothing in the review can have caused the failure.</summary>
    public bool IsUnreachable { get; init; }

    public bool IsTimeout { get; init; }

    /// <summary>For metrics: the HTTP status of its answer, if there was one.</summary>
    public int Code { get; init; } = 503;
}
