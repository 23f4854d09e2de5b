using k8s.Models;

namespace WebsiteOperator;

public sealed record Website(V1ObjectMeta Metadata, WebsiteSpec Spec, WebsiteStatus? Status)
{
    public const string Group = "example.com";
    public const string Version = "v1";
    public const string Plural = "websites";
}

public sealed record WebsiteSpec(string Image, int Replicas);

public sealed record WebsiteStatus(int ReadyReplicas);

public sealed record WebsiteList(V1ListMeta Metadata, IReadOnlyList<Website> Items);
