using System.CommandLine;
using System.Text.Json;
using Ballast.Admin;
using Ballast.Admin.HostSets;
using Ballast.ApiMachinery.Serialization;

namespace Ballast.Commands.Etcd;

/// <summary>How <c>-f</c> tells a host of etcd what only the control planes know.</summary>
internal sealed class ApiServersOption
{
    private readonly Option<string?> _option = new(ApiServerNeeds.Flag)
    {
        Description = "Only for -f.",
        HelpName = "JSON",
        Hidden = true,
    };

    public ApiServersOption(Command command) => command.Options.Add(_option);

    public EtcdHosts Tell(EtcdHosts hosts, ParseResult result)
    {
        try
        {
            if (hosts is ExternalEtcdHost external && result.GetValue(_option) is { } json)
                external.Needs = JsonCodec.Default.Deserialize<ApiServerNeeds>(json);
            return hosts;
        }
        catch (JsonException wrong)
        {
            throw new ClusterException($"{ApiServerNeeds.Flag} cannot be read: {wrong.Message}", 2);
        }
    }
}
