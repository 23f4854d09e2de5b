using System.Net;
using Ballast.ApiMachinery.Validation;
using Ballast.Scheduler.Framework;
using Ballast.Scheduler.Plugins;
using k8s.Models;

namespace Ballast.Scheduler.Configuration;

/// <summary>Upstream's rules for a configuration, in its words.</summary>
internal static class ConfigurationValidation
{
    private static readonly string[] Strategies =
    [
        ScoringStrategy.LeastAllocated,
        ScoringStrategy.MostAllocated,
        ScoringStrategy.ToCapacityRatio,
    ];

    public static FieldErrors Validate(SchedulerConfiguration configuration) =>
        FieldErrors.Collect([
            .. LeaderElection(configuration.LeaderElection, FieldPath.Of("leaderElection")),
            .. General(configuration),
            .. Profiles(configuration.Profiles, FieldPath.Of("profiles")),
            .. Extenders(configuration.Extenders, FieldPath.Of("extenders")),
        ]);

    private static IEnumerable<FieldError> LeaderElection(LeaderElectionFields? election, FieldPath path)
    {
        if (election is not { LeaderElect: true })
            yield break;
        if (election.Options.Problem is { } problem)
            yield return FieldError.Invalid(path, problem);
        if (election.ResourceLock != "leases")
            yield return FieldError.Invalid(path.Child("resourceLock"), election.ResourceLock, "resourceLock value must be \"leases\"");
    }

    private static IEnumerable<FieldError> General(SchedulerConfiguration configuration)
    {
        if (configuration.Parallelism <= 0)
            yield return FieldError.Invalid(
                FieldPath.Of("parallelism"),
                configuration.Parallelism,
                "should be an integer value greater than zero"
            );
        foreach (
            var (name, address) in new[]
            {
                ("healthzBindAddress", configuration.HealthzBindAddress),
                ("metricsBindAddress", configuration.MetricsBindAddress),
            }
        )
            if (
                address.Length > 0
                && !(IPEndPoint.TryParse(address, out var end) && end.Port == 0 && address.EndsWith(":0", StringComparison.Ordinal))
            )
                yield return FieldError.Invalid(FieldPath.Of(name), address, "must be empty or with an explicit 0 port");
        foreach (var error in Percentage(configuration.PercentageOfNodesToScore, FieldPath.Of("percentageOfNodesToScore")))
            yield return error;
        if (configuration.PodInitialBackoffSeconds <= 0)
            yield return FieldError.Invalid(
                FieldPath.Of("podInitialBackoffSeconds"),
                configuration.PodInitialBackoffSeconds,
                "must be greater than 0"
            );
        if (configuration.PodMaxBackoffSeconds < configuration.PodInitialBackoffSeconds)
            yield return FieldError.Invalid(
                FieldPath.Of("podMaxBackoffSeconds"),
                configuration.PodMaxBackoffSeconds,
                "must be greater than or equal to PodInitialBackoffSeconds"
            );
    }

    private static IEnumerable<FieldError> Percentage(int? percentage, FieldPath path)
    {
        if (percentage is < 0 or > 100)
            yield return FieldError.Invalid(path, percentage, "not in valid range [0-100]");
    }

    private static IEnumerable<FieldError> Profiles(IReadOnlyList<ProfileConfiguration> profiles, FieldPath path)
    {
        var seen = new Dictionary<string, int>();
        for (var i = 0; i < profiles.Count; i++)
        {
            var profile = profiles[i];
            var at = path.Index(i);
            if (profile.SchedulerName.Length == 0)
                yield return FieldError.Required(at.Child("schedulerName"), "");
            else if (!seen.TryAdd(profile.SchedulerName, i))
                yield return FieldError.Duplicate(
                    at.Child("schedulerName"),
                    path.Index(seen[profile.SchedulerName]).Child("schedulerName").ToString()
                );
            foreach (
                var error in (IEnumerable<FieldError>)
                    [
                        .. Percentage(profile.PercentageOfNodesToScore, at.Child("percentageOfNodesToScore")),
                        .. Plugins(profile, at),
                        .. Arguments(profile, at.Child("pluginConfig")),
                    ]
            )
                yield return error;
            // All profiles share one queue.
            if (!PluginOrder.Of("queueSort", profile).SequenceEqual(PluginOrder.Of("queueSort", profiles[0])))
                yield return FieldError.Invalid(at.Child("plugins", "queueSort"), "has to match for all profiles");
        }
    }

    private static IEnumerable<FieldError> Plugins(ProfileConfiguration profile, FieldPath at)
    {
        foreach (var (point, set) in profile.Plugins)
        {
            var path = at.Child("plugins", point);
            if (point != PluginOrder.MultiPoint && ExtensionPoint.All.All(p => p.Name != point))
            {
                yield return FieldError.NotSupported(path, point, [PluginOrder.MultiPoint, .. ExtensionPoint.All.Select(p => p.Name)]);
                continue;
            }
            foreach (var (list, plugins) in new[] { ("enabled", set.Enabled), ("disabled", set.Disabled) })
                for (var i = 0; i < plugins.Count; i++)
                {
                    var name = path.Child(list).Index(i).Child("name");
                    if (plugins[i].Name.Length == 0)
                        yield return FieldError.Required(name, "");
                    else if (!PluginRegistry.Names.Contains(plugins[i].Name) && !(list == "disabled" && plugins[i].Name == "*"))
                        yield return FieldError.NotFound(name, plugins[i].Name);
                    else if (
                        list == "enabled"
                        && ExtensionPoint.All.FirstOrDefault(p => p.Name == point) is { } only
                        && !PluginRegistry.Implements(plugins[i].Name, only.Interface)
                    )
                        yield return FieldError.Invalid(name, plugins[i].Name, $"does not extend {point}");
                    else if (plugins.Take(i).Any(p => p.Name == plugins[i].Name))
                        yield return FieldError.Duplicate(name, plugins[i].Name);
                    if (plugins[i].Weight is < 0 or > 1_000_000)
                        yield return FieldError.Invalid(
                            path.Child(list).Index(i).Child("weight"),
                            plugins[i].Weight,
                            "not in valid range [0-1000000]"
                        );
                }
        }
    }

    private static IEnumerable<FieldError> Arguments(ProfileConfiguration profile, FieldPath path)
    {
        var seen = new HashSet<string>();
        for (var i = 0; i < profile.PluginConfig.Count; i++)
        {
            var name = profile.PluginConfig[i].Name;
            var args = path.Index(i).Child("args");
            if (!PluginRegistry.Names.Contains(name))
                yield return FieldError.NotFound(path.Index(i).Child("name"), name);
            if (!seen.Add(name))
                yield return FieldError.Duplicate(path.Index(i), name);
            var all = profile.Arguments;
            var errors = name switch
            {
                "DefaultPreemption" => Preemption(all.DefaultPreemption, args),
                "InterPodAffinity" => Range(all.InterPodAffinity.HardPodAffinityWeight, 100, args.Child("hardPodAffinityWeight")),
                "NodeAffinity" => AddedAffinity(all.NodeAffinity.AddedAffinity, args.Child("addedAffinity")),
                "NodeResourcesFit" => Fit(all.NodeResourcesFit, args),
                "NodeResourcesBalancedAllocation" => Balanced(all.NodeResourcesBalancedAllocation.Resources, args.Child("resources")),
                "PodTopologySpread" => Spread(all.PodTopologySpread, args),
                "VolumeBinding" => Volumes(all.VolumeBinding, args),
                "DynamicResources" => Devices(all.DynamicResources, args),
                _ => [],
            };
            foreach (var error in errors)
                yield return error;
        }
    }

    private static IEnumerable<FieldError> Range(int value, int most, FieldPath path)
    {
        if (value < 0 || value > most)
            yield return FieldError.Invalid(path, value, $"not in valid range [0, {most}]");
    }

    private static IEnumerable<FieldError> Preemption(DefaultPreemptionArgs args, FieldPath path)
    {
        var percentage = path.Child("minCandidateNodesPercentage");
        var absolute = path.Child("minCandidateNodesAbsolute");
        foreach (var error in Range(args.MinCandidateNodesPercentage, 100, percentage))
            yield return error;
        if (args.MinCandidateNodesAbsolute < 0)
            yield return FieldError.Invalid(absolute, args.MinCandidateNodesAbsolute, "not in valid range [0, inf)");
        if (args is { MinCandidateNodesPercentage: 0, MinCandidateNodesAbsolute: 0 })
        {
            yield return FieldError.Invalid(percentage, 0, "cannot be zero at the same time as minCandidateNodesAbsolute");
            yield return FieldError.Invalid(absolute, 0, "cannot be zero at the same time as minCandidateNodesPercentage");
        }
    }

    private static IEnumerable<FieldError> AddedAffinity(V1NodeAffinity? affinity, FieldPath path)
    {
        var terms = (affinity?.RequiredDuringSchedulingIgnoredDuringExecution?.NodeSelectorTerms ?? []).Select(
            (t, i) => (t, path.Child("requiredDuringSchedulingIgnoredDuringExecution", "nodeSelectorTerms").Index(i))
        );
        var preferred = (affinity?.PreferredDuringSchedulingIgnoredDuringExecution ?? []).Select(
            (t, i) => (t.Preference, path.Child("preferredDuringSchedulingIgnoredDuringExecution").Index(i).Child("preference"))
        );
        foreach (var (term, at) in terms.Concat(preferred))
        foreach (var (list, requirements) in new[] { ("matchExpressions", term?.MatchExpressions), ("matchFields", term?.MatchFields) })
            for (var i = 0; i < (requirements?.Count ?? 0); i++)
                foreach (var error in Requirement(requirements![i], at.Child(list).Index(i)))
                    yield return error;
    }

    private static IEnumerable<FieldError> Requirement(V1NodeSelectorRequirement requirement, FieldPath path)
    {
        var count = requirement.Values?.Count ?? 0;
        switch (requirement.OperatorProperty)
        {
            case "In" or "NotIn":
                if (count == 0)
                    yield return FieldError.Required(path.Child("values"), "must be specified when `operator` is 'In' or 'NotIn'");
                break;
            case "Exists" or "DoesNotExist":
                if (count > 0)
                    yield return FieldError.Forbidden(
                        path.Child("values"),
                        "may not be specified when `operator` is 'Exists' or 'DoesNotExist'"
                    );
                break;
            case "Gt" or "Lt":
                if (count != 1)
                    yield return FieldError.Required(
                        path.Child("values"),
                        "must be specified single value when `operator` is 'Lt' or 'Gt'"
                    );
                break;
            default:
                yield return FieldError.NotSupported(
                    path.Child("operator"),
                    requirement.OperatorProperty,
                    "In",
                    "NotIn",
                    "Exists",
                    "DoesNotExist",
                    "Gt",
                    "Lt"
                );
                break;
        }
        foreach (var problem in NameRules.QualifiedName(requirement.Key ?? ""))
            yield return FieldError.Invalid(path.Child("key"), requirement.Key, problem);
    }

    private static IEnumerable<FieldError> Fit(NodeResourcesFitArgs args, FieldPath path)
    {
        foreach (var error in Names(args.IgnoredResources, path.Child("ignoredResources")))
            yield return error;
        var groups = path.Child("ignoredResourceGroups");
        for (var i = 0; i < args.IgnoredResourceGroups.Count; i++)
            if (args.IgnoredResourceGroups[i].Contains('/', StringComparison.Ordinal))
                yield return FieldError.Invalid(groups.Index(i), args.IgnoredResourceGroups[i], "resource group name can't contain '/'");
        foreach (var error in Names(args.IgnoredResourceGroups, groups))
            yield return error;

        var strategy = args.ScoringStrategy;
        var at = path.Child("scoringStrategy");
        if (!Strategies.Contains(strategy.Type))
            yield return FieldError.NotSupported(at.Child("type"), strategy.Type, Strategies);
        for (var i = 0; i < strategy.Resources.Count; i++)
            if (strategy.Resources[i].Weight is <= 0 or > 100)
                yield return FieldError.Invalid(
                    at.Child("resources").Index(i).Child("weight"),
                    strategy.Resources[i].Weight,
                    $"resource weight of {strategy.Resources[i].Name} not in valid range (0, 100]"
                );
        var ratio = at.Child("requestedToCapacityRatio");
        if (strategy.Type != ScoringStrategy.ToCapacityRatio)
        {
            if (strategy.RequestedToCapacityRatio is not null)
                yield return FieldError.Forbidden(ratio, "must be nil when type is not RequestedToCapacityRatio");
        }
        else if (strategy.RequestedToCapacityRatio is not { Shape: var shape })
            yield return FieldError.Required(ratio, "must be specified when type is RequestedToCapacityRatio");
        else
            foreach (var error in Shape(shape, ratio.Child("shape")))
                yield return error;
    }

    private static IEnumerable<FieldError> Names(IReadOnlyList<string> names, FieldPath path) =>
        names.SelectMany((name, i) => NameRules.QualifiedName(name).Select(problem => FieldError.Invalid(path.Index(i), name, problem)));

    private static IEnumerable<FieldError> Shape(IReadOnlyList<UtilizationShapePoint> shape, FieldPath path)
    {
        if (shape.Count == 0)
            yield return FieldError.Required(path, "at least one point must be specified");
        for (var i = 0; i < shape.Count; i++)
        {
            if (i > 0 && shape[i - 1].Utilization >= shape[i].Utilization)
                yield return FieldError.Invalid(
                    path.Index(i).Child("utilization"),
                    shape[i].Utilization,
                    "values must be sorted in increasing order"
                );
            foreach (
                var error in Range(shape[i].Utilization, 100, path.Index(i).Child("utilization"))
                    .Concat(Range(shape[i].Score, 10, path.Index(i).Child("score")))
            )
                yield return error;
        }
    }

    private static IEnumerable<FieldError> Balanced(IReadOnlyList<ResourceSpec> resources, FieldPath path)
    {
        for (var i = 0; i < resources.Count; i++)
        {
            if (resources.Take(i).Any(r => r.Name == resources[i].Name))
                yield return FieldError.Duplicate(path.Index(i).Child("name"), resources[i].Name);
            if (resources[i].Weight != 1)
                yield return FieldError.Invalid(path.Index(i).Child("weight"), resources[i].Weight, "must be 1");
        }
    }

    private static IEnumerable<FieldError> Spread(PodTopologySpreadArgs args, FieldPath path)
    {
        var type = path.Child("defaultingType");
        if (args.DefaultingType is not (PodTopologySpreadArgs.System or PodTopologySpreadArgs.List))
            yield return FieldError.NotSupported(type, args.DefaultingType, PodTopologySpreadArgs.System, PodTopologySpreadArgs.List);
        else if (args is { DefaultingType: PodTopologySpreadArgs.System, DefaultConstraints.Count: > 0 })
            yield return FieldError.Invalid(type, args.DefaultingType, "when .defaultConstraints are not empty");
        for (var i = 0; i < args.DefaultConstraints.Count; i++)
        {
            var constraint = args.DefaultConstraints[i];
            var at = path.Child("defaultConstraints").Index(i);
            if (constraint.MaxSkew <= 0)
                yield return FieldError.Invalid(at.Child("maxSkew"), constraint.MaxSkew, "not in valid range (0, inf)");
            if (string.IsNullOrEmpty(constraint.TopologyKey))
                yield return FieldError.Required(at.Child("topologyKey"), "can not be empty");
            else
                foreach (var problem in NameRules.QualifiedName(constraint.TopologyKey))
                    yield return FieldError.Invalid(at.Child("topologyKey"), constraint.TopologyKey, problem);
            if (string.IsNullOrEmpty(constraint.WhenUnsatisfiable))
                yield return FieldError.Required(at.Child("whenUnsatisfiable"), "can not be empty");
            else if (constraint.WhenUnsatisfiable is not ("DoNotSchedule" or "ScheduleAnyway"))
                yield return FieldError.NotSupported(
                    at.Child("whenUnsatisfiable"),
                    constraint.WhenUnsatisfiable,
                    "DoNotSchedule",
                    "ScheduleAnyway"
                );
            if (constraint.LabelSelector is not null)
                yield return FieldError.Forbidden(
                    at.Child("labelSelector"),
                    "constraint must not define a selector, as they deduced for each pod"
                );
            if (
                args
                    .DefaultConstraints.Take(i)
                    .Any(c => (c.TopologyKey, c.WhenUnsatisfiable) == (constraint.TopologyKey, constraint.WhenUnsatisfiable))
            )
                yield return FieldError.Duplicate(at, $"{{{constraint.TopologyKey}, {constraint.WhenUnsatisfiable}}}");
        }
    }

    private static IEnumerable<FieldError> Volumes(VolumeBindingArgs args, FieldPath path)
    {
        if (args.BindTimeoutSeconds < 0)
            yield return FieldError.Invalid(
                path.Child("bindTimeoutSeconds"),
                args.BindTimeoutSeconds,
                "invalid BindTimeoutSeconds, should not be a negative value"
            );
        foreach (var error in args.Shape is [_, ..] ? Shape(args.Shape, path.Child("shape")) : [])
            yield return error;
    }

    private static IEnumerable<FieldError> Devices(DynamicResourcesArgs args, FieldPath path)
    {
        if (args.FilterTimeout < TimeSpan.Zero)
            yield return FieldError.Invalid(path.Child("filterTimeout"), "must be zero or positive");
        if (args.BindingTimeout < TimeSpan.FromSeconds(1))
            yield return FieldError.Invalid(path.Child("bindingTimeout"), "must be at least 1 second");
    }

    private static IEnumerable<FieldError> Extenders(IReadOnlyList<ExtenderConfiguration> extenders, FieldPath path)
    {
        var managed = new HashSet<string>();
        for (var i = 0; i < extenders.Count; i++)
        {
            var extender = extenders[i];
            var at = path.Index(i);
            if (!Uri.TryCreate(extender.UrlPrefix, UriKind.Absolute, out var url) || url.Scheme is not ("http" or "https"))
                yield return FieldError.Invalid(at.Child("urlPrefix"), extender.UrlPrefix, "must be an http or https URL");
            if (extender.PrioritizeVerb.Length > 0 && extender.Weight <= 0)
                yield return FieldError.Invalid(at.Child("weight"), extender.Weight, "must have a positive weight applied to it");
            if (extender.HttpTimeout < TimeSpan.Zero)
                yield return FieldError.Invalid(at.Child("httpTimeout"), "must be zero or positive");
            for (var j = 0; j < extender.ManagedResources.Count; j++)
            {
                var name = extender.ManagedResources[j].Name;
                var field = at.Child("managedResources").Index(j).Child("name");
                foreach (var problem in NameRules.QualifiedName(name))
                    yield return FieldError.Invalid(field, name, problem);
                if (!name.Contains('/', StringComparison.Ordinal) || name.Contains("kubernetes.io/", StringComparison.Ordinal))
                    yield return FieldError.Invalid(field, name, "is an invalid extended resource name");
                if (!managed.Add(name))
                    yield return FieldError.Invalid(field, name, "duplicate extender managed resource name");
            }
        }
        var binders = extenders.Count(e => e.BindVerb.Length > 0);
        if (binders > 1)
            yield return FieldError.Invalid(path, $"found {binders} extenders implementing bind", "only one extender can implement bind");
    }
}
