namespace Ballast.ComponentBase.Http;

/// <summary>How the kubeconfigs of a host name its own load balancer for the API servers.</summary>
public static class NodeLocalBalancer
{
    /// <summary>The listening port, on the host's own address.</summary>
    public const int Port = 6444;

    /// <summary>The TLS server name that clients verify. Every API server's certificate is valid for it.</summary>
    public const string ServerName = "kubernetes";
}
