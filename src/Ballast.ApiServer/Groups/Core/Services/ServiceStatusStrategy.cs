using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Core;

internal sealed class ServiceStatusStrategy(IResourceStrategy main) : LoadBalancerStatusStrategy(main)
{
    public override void Default(JsonObject document)
    {
        base.Default(document);
        foreach (var ingress in document.Objects("status", "loadBalancer", "ingress").Where(ingress => ingress.Has("ip")))
            ingress.SetDefault("ipMode", "VIP");
    }

    protected override void Check(Field document)
    {
        base.Check(document);
        var all = document["status"]["loadBalancer"]["ingress"];
        if (!all.IsEmpty && document.Object!.ServiceType != "LoadBalancer")
            all.Forbidden("may only be used when `spec.type` is 'LoadBalancer'");
        foreach (var ingress in all.Items)
        {
            ingress["ipMode"].OneOf("Proxy", "VIP");
            if (ingress["ipMode"].IsPresent && ingress["ip"].IsEmpty)
                ingress["ipMode"].Forbidden("may not be specified when `ip` is not set");
        }
    }
}
