namespace Ballast.Kubelet.Serving;

/// <summary>Ends a request to the kubelet with this status code and one line of text.</summary>
internal sealed class RequestRefusedException(int status, string message) : Exception(message)
{
    public int Status => status;
}
