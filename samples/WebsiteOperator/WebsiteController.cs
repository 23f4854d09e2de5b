using k8s;
using k8s.Autorest;
using k8s.Models;

namespace WebsiteOperator;

/// <summary>Keeps a Deployment for each Website. It looks at all of them after every change, which is enough for a few.</summary>
public sealed class WebsiteController(IKubernetes client, Action<string> log)
{
    private const string Label = "example.com/website";

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);

    public async Task RunAsync(CancellationToken cancel)
    {
        while (!cancel.IsCancellationRequested)
        {
            try
            {
                var websites = await client.CustomObjects.ListClusterCustomObjectAsync<WebsiteList>(
                    Website.Group,
                    Website.Version,
                    Website.Plural,
                    cancellationToken: cancel
                );
                var deployments = await client.AppsV1.ListDeploymentForAllNamespacesAsync(labelSelector: Label, cancellationToken: cancel);
                foreach (var website in websites.Items.Where(website => website.Metadata.DeletionTimestamp is null))
                    await ReconcileAsync(website, cancel);
                await WaitForChangeAsync(websites.Metadata.ResourceVersion, deployments.ResourceVersion(), cancel);
            }
            catch (Exception failure) when (failure is HttpOperationException or HttpRequestException or IOException or KubernetesException)
            {
                log($"trying again: {failure.Message}");
                await Task.Delay(RetryDelay, cancel);
            }
        }
    }

    /// <summary>Both writes can be repeated, so it does not matter whether one whose answer was lost was made.</summary>
    private async Task ReconcileAsync(Website website, CancellationToken cancel)
    {
        var (ns, name) = (website.Metadata.NamespaceProperty, website.Metadata.Name);
        var deployment = await client.AppsV1.PatchNamespacedDeploymentAsync(
            new(KubernetesJson.Serialize(DeploymentFor(website)), V1Patch.PatchType.ApplyPatch),
            name,
            ns,
            fieldManager: "website-operator",
            force: true,
            cancellationToken: cancel
        );
        var status = new WebsiteStatus(deployment.Status?.ReadyReplicas ?? 0);
        if (status == website.Status)
            return;
        var patch = new V1Patch(new { status = new { readyReplicas = status.ReadyReplicas } }, V1Patch.PatchType.MergePatch);
        await client.CustomObjects.PatchNamespacedCustomObjectStatusAsync(
            patch,
            Website.Group,
            Website.Version,
            ns,
            Website.Plural,
            name,
            cancellationToken: cancel
        );
    }

    private async Task WaitForChangeAsync(string websitesVersion, string deploymentsVersion, CancellationToken cancel)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var websites = client.CustomObjects.WatchListClusterCustomObjectAsync(
            Website.Group,
            Website.Version,
            Website.Plural,
            resourceVersion: websitesVersion,
            cancellationToken: either.Token
        );
        var deployments = client.AppsV1.WatchListDeploymentForAllNamespacesAsync(
            labelSelector: Label,
            resourceVersion: deploymentsVersion,
            cancellationToken: either.Token
        );
        var first = await Task.WhenAny(websites.AnyAsync(either.Token).AsTask(), deployments.AnyAsync(either.Token).AsTask());
        await either.CancelAsync();
        await first;
    }

    private static V1Deployment DeploymentFor(Website website)
    {
        var labels = new Dictionary<string, string> { [Label] = website.Metadata.Name };
        var owner = new V1OwnerReference
        {
            ApiVersion = $"{Website.Group}/{Website.Version}",
            Kind = nameof(Website),
            Name = website.Metadata.Name,
            Uid = website.Metadata.Uid,
            Controller = true,
        };
        return new()
        {
            ApiVersion = "apps/v1",
            Kind = "Deployment",
            Metadata = new()
            {
                Name = website.Metadata.Name,
                Labels = labels,
                OwnerReferences = [owner],
            },
            Spec = new()
            {
                Replicas = website.Spec.Replicas,
                Selector = new() { MatchLabels = labels },
                Template = new()
                {
                    Metadata = new() { Labels = labels },
                    Spec = new() { Containers = [new() { Name = "web", Image = website.Spec.Image }] },
                },
            },
        };
    }
}
