using Ballast.ComponentBase.Configuration;
using k8s.Models;

namespace Ballast.Admin.Configuration;

/// <summary>What an InitConfiguration or JoinConfiguration in a <see cref="ClusterFile"/> says for many hosts at once.</summary>
internal sealed record HostDefaults
{
    private const string LabelsFlag = "node-labels";
    private const string TaintsFlag = "register-with-taints";

    public HostConfiguration Settings { get; init; } = new();

    public IReadOnlyList<V1Taint>? Taints { get; init; }

    public IReadOnlyList<string> SkipPhases { get; init; } = [];

    public static HostDefaults From(ConfigurationField document, bool isInit, string folder)
    {
        const string Made = "tokens and keys are made for each run";
        var registration = document["nodeRegistration"];
        var endpoint = (isInit ? document : document["controlPlane"])["localAPIEndpoint"];
        registration["name"].Unsupported("each host has its own name in hosts");
        endpoint["advertiseAddress"].Unsupported("each host has its own address in hosts", "0.0.0.0");
        (isInit ? document : document["controlPlane"])["certificateKey"].Unsupported(Made);
        document[isInit ? "bootstrapTokens" : "discovery"].Unsupported(Made);
        document["dryRun"].Unsupported("use --dry-run");
        if (!isInit)
            document["caCertPath"].Unsupported("the CA is kept in /etc/kubernetes/pki/ca.crt", "/etc/kubernetes/pki/ca.crt");
        var settings = HostConfiguration.From(document, endpoint, folder);
        var taints = registration["taints"];
        return new()
        {
            Settings = settings with { KubeletArguments = registration["kubeletExtraArgs"].Arguments() },
            Taints = taints.IsSet
                ?
                [
                    .. taints
                        .Items()
                        .Select(t => new V1Taint
                        {
                            Key = t["key"].Text(),
                            Value = t["value"].Text(),
                            Effect = t["effect"].Text(),
                        }),
                ]
                : null,
            SkipPhases = isInit ? document["skipPhases"].Texts() : [],
        };
    }

    /// <summary>With the zone but no other label: at each start, the kubelet would put back one that has left the file.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> KubeletArgumentsOf(ClusterFileHost host)
    {
        if (!host.IsNode)
            return [];
        var labels = Settings
            .KubeletArguments.Where(flag => flag.Key == LabelsFlag)
            .Select(flag => flag.Value)
            .Concat(host.Zone is null ? [] : [$"{ClusterFileHost.ZoneLabel}={host.Zone}"])
            .ToList();
        var others = Settings.KubeletArguments.Where(flag => flag.Key != LabelsFlag);
        return labels.Count == 0 ? [.. others] : [.. others, new(LabelsFlag, string.Join(',', labels))];
    }

    public HostConfiguration For(ClusterFileHost host)
    {
        var taints = string.Join(',', (host.Taints ?? []).Select(taint => $"{taint.Key}={taint.Value}:{taint.Effect}"));
        return Settings with
        {
            Name = host.Name ?? "",
            AdvertiseAddress = host.Address,
            KubeletArguments = taints.Length == 0 ? KubeletArgumentsOf(host) : [new(TaintsFlag, taints), .. KubeletArgumentsOf(host)],
            HasOwnTaints = host.Taints is not null,
        };
    }
}
