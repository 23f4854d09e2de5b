using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups;

/// <summary>Where an Ingress or a Service can be reached, as its controller says.</summary>
internal class LoadBalancerStatusStrategy(IResourceStrategy main) : StatusStrategy(main)
{
    protected override bool WarnsOnEveryUpdate => true;

    protected override IEnumerable<string> Warn(Field document) =>
        ReportedAddresses.Warnings(document["status"]["loadBalancer"]["ingress"]);

    protected override void Check(Field document)
    {
        foreach (var ingress in document["status"]["loadBalancer"]["ingress"].Items)
        {
            ingress["ip"].UnambiguousIp();
            ingress["hostname"].DnsSubdomain();
            if (FieldFormats.IsIp(ingress["hostname"].Text))
                ingress["hostname"].Invalid("must be a DNS name, not an IP address");
        }
    }
}
