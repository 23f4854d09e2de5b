using k8s;
using WebsiteOperator;

using var client = new Kubernetes(KubernetesClientConfiguration.BuildDefaultConfig());
await new WebsiteController(client, Console.Error.WriteLine).RunAsync(CancellationToken.None);
