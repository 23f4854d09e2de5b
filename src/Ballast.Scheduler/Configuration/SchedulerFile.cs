using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Configuration;
using Microsoft.Extensions.Logging;

namespace Ballast.Scheduler.Configuration;

/// <summary>Reads a <c>KubeSchedulerConfiguration</c>. Whatever is wrong in it is refused, with the field's path.</summary>
internal static class SchedulerFile
{
    public const string ApiVersion = "kubescheduler.config.k8s.io/v1";
    private const string Kind = "KubeSchedulerConfiguration";

    /// <exception cref="UsageException">The file cannot be read, or something in it is wrong.</exception>
    public static SchedulerConfiguration Load(string path, ComponentContext context)
    {
        var file = ConfigurationFile.Read(path);
        var configuration = Read(file);
        foreach (var warning in file.Warnings)
            context.Logs.CreateLogger<KubeScheduler>().LogWarning("{Warning}", warning);
        return configuration;
    }

    /// <exception cref="UsageException">Names every field that is wrong.</exception>
    public static SchedulerConfiguration Read(ConfigurationFile file)
    {
        var document = file.Document(Kind, ApiVersion);
        var configuration = WithDefaults(document.As<SchedulerConfiguration>(), document["profiles"].Items());
        document.Refuse(ConfigurationValidation.Validate(configuration));
        document["parallelism"].Ignore("a decision takes one thread", "16");
        document["enableContentionProfiling"].Ignore("there is no profile of contention", "true", "false");
        document["clientConnection"]["qps"].Ignore("the client sets itself no rate", "0", "50");
        document["clientConnection"]["burst"].Ignore("the client sets itself no rate", "0", "100");
        file.Check();
        return configuration;
    }

    private static SchedulerConfiguration WithDefaults(SchedulerConfiguration read, IReadOnlyList<ConfigurationField> fields)
    {
        if (fields.Count == 0)
            return read with { Profiles = new SchedulerConfiguration().Profiles };
        // With several profiles each has to have a scheduler name.
        var profiles = read.Profiles is [{ SchedulerName: "" } only]
            ? [only with { SchedulerName = SchedulerConfiguration.DefaultSchedulerName }]
            : read.Profiles;
        return read with { Profiles = [.. profiles.Zip(fields, (profile, field) => profile with { Arguments = Arguments(field) })] };
    }

    private static PluginArguments Arguments(ConfigurationField profile)
    {
        var all = new PluginArguments();
        foreach (var plugin in profile["pluginConfig"].Items().Where(plugin => plugin["args"].IsSet))
        {
            var name = plugin["name"].Text();
            var args = plugin["args"];
            T Read<T>()
                where T : PluginArgs
            {
                var read = args.As<T>();
                if (read.Kind.Length > 0 && (read.Kind != name + "Args" || read.ApiVersion != ApiVersion))
                    args.Refuse($"args for plugin {name} were not of type {name}Args.{ApiVersion}, got {read.Kind}.{read.ApiVersion}");
                return read;
            }
            all = name switch
            {
                "DefaultPreemption" => all with { DefaultPreemption = Read<DefaultPreemptionArgs>() },
                "InterPodAffinity" => all with { InterPodAffinity = Read<InterPodAffinityArgs>() },
                "NodeAffinity" => all with { NodeAffinity = Read<NodeAffinityArgs>() },
                "NodeResourcesFit" => all with { NodeResourcesFit = WithDefaults(Read<NodeResourcesFitArgs>()) },
                "NodeResourcesBalancedAllocation" => all with
                {
                    NodeResourcesBalancedAllocation = WithDefaults(Read<NodeResourcesBalancedAllocationArgs>()),
                },
                "PodTopologySpread" => all with { PodTopologySpread = Read<PodTopologySpreadArgs>() },
                "VolumeBinding" => all with { VolumeBinding = Read<VolumeBindingArgs>() },
                "DynamicResources" => all with { DynamicResources = Read<DynamicResourcesArgs>() },
                _ => Refuse(args, $"Forbidden: plugin {name} takes no arguments"),
            };
        }
        return all;

        PluginArguments Refuse(ConfigurationField args, string problem)
        {
            args.Refuse(problem);
            return all;
        }
    }

    private static NodeResourcesFitArgs WithDefaults(NodeResourcesFitArgs args) =>
        args with
        {
            ScoringStrategy = args.ScoringStrategy with { Resources = WithDefaults(args.ScoringStrategy.Resources) },
        };

    private static NodeResourcesBalancedAllocationArgs WithDefaults(NodeResourcesBalancedAllocationArgs args) =>
        args with
        {
            Resources = WithDefaults(args.Resources),
        };

    // A weight of 0 stands for none given.
    private static IReadOnlyList<ResourceSpec> WithDefaults(IReadOnlyList<ResourceSpec> resources) =>
        resources.Count == 0 ? ResourceSpec.Default : [.. resources.Select(r => r.Weight == 0 ? r with { Weight = 1 } : r)];
}
