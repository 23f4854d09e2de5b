using Ballast.Admin.Configuration;
using Ballast.Admin.LoadBalancers;
using Ballast.Apply.Agent;
using Ballast.Apply.Facts;
using Ballast.Apply.Steps;

namespace Ballast.Apply.Plans;

/// <summary>
/// Changes the endpoint without a gap: all control planes serve the new one beside the old, before anybody is sent there. The old one goes
/// only in a later run with <c>--prune</c>, when people have had time to take the new kubeconfig.
/// </summary>
/// <param name="running">The hosts that have joined, and can be changed.</param>
internal sealed class EndpointPlanner(Survey survey, Roster roster, IReadOnlyList<SurveyedHost> running)
{
    private readonly EndpointFacts? _facts = survey.Cluster?.Endpoints;

    private bool IsChanging => _facts is not null && _facts.Wanted != _facts.Current;

    private IEnumerable<SurveyedHost> Followers => running.Where(host => host.Facts!.Endpoint is not null);

    private IEnumerable<SurveyedHost> ControlPlanes => Followers.Where(host => host.Role == ClusterFileRole.ControlPlane);

    /// <summary>The hosts that this run can neither change nor forget.</summary>
    private IEnumerable<KnownHost> Absent =>
        survey
            .Cluster!.Hosts.Where(known => known.Role != ClusterFileRole.Etcd)
            .Except(Followers.Select(roster.Of).OfType<KnownHost>())
            .Except(roster.Replaced.Select(pair => pair.Old))
            .Except(roster.Unlisted.Where(known => survey.Prunes(PruneScope.Hosts) && !known.IsAlive));

    private List<ApiEndpoint> Old => _facts is null ? [] : [.. _facts.Additional.Append(_facts.Current).Except([_facts.Wanted])];

    private bool Prunes => survey.Prunes(PruneScope.Endpoint) && !IsChanging && Old.Count > 0 && WhyKept() is null;

    /// <summary>Whether clients still depend on this host after the run.</summary>
    public bool LeadsTo(KnownHost host)
    {
        var wanted = _facts?.Wanted ?? new(survey.Cluster!.Endpoint);
        return wanted.Host == host.Address || (host.IsAlive && !Prunes && Old.Exists(old => old.Host == host.Address));
    }

    public IEnumerable<PlanStep> Steps()
    {
        var stale = Followers.Where(host => host.Facts!.Endpoint!.IsStale);
        if (IsChanging)
        {
            var change = new EndpointSwitch(_facts!);
            yield return new("", StepAction.AddEndpoint, $"Add the endpoint {_facts!.Wanted}", change.AddAsync);
            foreach (var host in ControlPlanes)
                yield return Update(host, StepAction.UpdateEndpoint, "Serve the new endpoint beside the old");
            yield return new("", StepAction.SwitchEndpoint, $"Switch from {_facts.Current} to {_facts.Wanted}", change.SwitchAsync);
            stale = Followers;
        }
        foreach (var host in stale.OrderBy(host => host.Role == ClusterFileRole.Worker))
            yield return Update(host, StepAction.UpdateEndpoint, "Use the new endpoint");
        if (!Prunes)
            yield break;
        foreach (var host in ControlPlanes)
            yield return Update(host, StepAction.RetireEndpoint, "Stop serving the old endpoint");
        yield return new(
            "",
            StepAction.RemoveEndpoint,
            $"Remove the endpoint {string.Join(", ", Old)}",
            new EndpointSwitch(_facts!).RemoveOldAsync
        );
    }

    /// <summary>Workers serve no endpoint, so many may change at once.</summary>
    private static PlanStep Update(SurveyedHost host, StepAction action, string description)
    {
        var request = new UpdateEndpoint(Retires: action == StepAction.RetireEndpoint);
        return new(host.Name, action, description, Turn.OfManifests(host, request))
        {
            Effect = host.IsNode ? StepEffect.Restarting(HostBalancer.Component) : StepEffect.None,
            Batch = $"{host.Role}",
            Pace = host.Role == ClusterFileRole.Worker ? Pace.Parallel : Pace.OneAtATime,
        };
    }

    public IEnumerable<string> Problems()
    {
        if (!IsChanging)
            yield break;
        if (survey.Cluster!.IsRotatingCas)
            yield return "the endpoint cannot change while the CAs are being replaced: finish that first, with ballast certs rotate-ca";
        foreach (var host in Absent.Where(known => known.Role == ClusterFileRole.ControlPlane))
            yield return $"the endpoint cannot change without {host.Name}, whose certificate must name it: it has to run, and be in the file";
        if (Misdirection(_facts!) is { } why)
            yield return $"the new endpoint {_facts!.Wanted.HostPort} {why}";
    }

    public IEnumerable<string> Warnings()
    {
        if (Old.Count == 0)
            yield break;
        var old = $"the old endpoint {string.Join(", ", Old)}";
        // Every host's load balancer checks its seeds.
        var clients = Followers.SelectMany(host => host.Facts!.Endpoint!.Clients).Except(survey.Hosts.Select(host => host.Address));
        var users = clients.Except(Old.Select(endpoint => endpoint.VirtualAddress)).Concat(_facts!.Mentions).ToList();
        if (users.Count > 0)
            yield return $"{old} is still used by {string.Join(", ", users)}";
        if (IsChanging)
            yield return $"{old} is served until a later apply --prune=endpoint: give its users the new kubeconfig";
        else if (!survey.Prunes(PruneScope.Endpoint))
            yield return $"{old} is still served: --prune=endpoint removes it";
        else if (WhyKept() is { } why)
            yield return $"{old} stays, because {why}";
    }

    private string? WhyKept() =>
        Absent.FirstOrDefault() is { } host ? $"{host.Name} may still need it: bring that host back, or remove it"
        : OldAddress(_facts!) is { } address ? $"{_facts!.Wanted.Host} still resolves to {address}"
        : !_facts!.Addresses.Any(found => found.Error is null) ? $"the API does not answer at {_facts.Wanted.HostPort}"
        : null;

    private string? OldAddress(EndpointFacts facts) =>
        facts
            .Addresses.Select(found => found.Address)
            .FirstOrDefault(address => address != facts.Wanted.VirtualAddress && Old.Exists(old => old.VirtualAddress == address));

    /// <summary>A name that stays may lead to its old address until the new one is served.</summary>
    private string? Misdirection(EndpointFacts facts)
    {
        var wanted = facts.Wanted;
        var found = facts.Addresses;
        var addresses = string.Join(", ", found.Select(address => address.Address));
        if (found.Count == 0)
            return "has no address: add its name to DNS";
        if (wanted.VirtualAddress is { } vip)
            return wanted.Host == facts.Current.Host || addresses == vip
                ? null
                : $"resolves to {addresses}, but its virtual address is {vip}";
        if (OldAddress(facts) is { } old)
            return $"resolves to the virtual address {old}: keep virtualAddress in the file";
        return found.Any(address => address.Error is null)
            ? null
            : $"does not lead to this cluster ({string.Join("; ", found.Select(address => $"{address.Address}: {address.Error}"))})";
    }
}
