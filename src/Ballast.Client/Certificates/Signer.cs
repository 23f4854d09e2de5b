namespace Ballast.Client.Certificates;

/// <summary>A signer that Ballast's components ask for their certificates.</summary>
/// <param name="Kind"><c>client</c> or <c>server</c>.</param>
public sealed record Signer(string Name, string Kind)
{
    /// <summary>The only subject that <see cref="LoadBalancer"/> signs.</summary>
    public const string LoadBalancerUser = "ballast:load-balancer";

    public static Signer KubeletClient { get; } = new("kubernetes.io/kube-apiserver-client-kubelet", "client");

    public static Signer KubeletServing { get; } = new("kubernetes.io/kubelet-serving", "server");

    /// <summary>With upstream's signer for clients, the controller would need the right to approve any user.</summary>
    public static Signer LoadBalancer { get; } = new("ballast.dev/load-balancer", "client");
}
