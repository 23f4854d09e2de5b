using Ballast.ComponentBase;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Flags;
using Ballast.Scheduler.Configuration;
using Ballast.Scheduler.Plugins;
using Ballast.Testing.Files;

namespace Ballast.Scheduler.Tests.Configuration;

public class ConfigurationFileTests
{
    private const string Header = "apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration\n";

    [Fact]
    public void Reads_every_part()
    {
        var configuration = Parse(
            Header
                + """
                parallelism: 8
                percentageOfNodesToScore: 30
                podInitialBackoffSeconds: 2
                enableProfiling: false
                clientConnection: {kubeconfig: /etc/kubernetes/scheduler.conf, qps: 100.5, burst: 200}
                leaderElection: {leaderElect: false, leaseDuration: 30s, resourceLock: leases}
                profiles:
                - schedulerName: packed
                  percentageOfNodesToScore: 50
                  plugins:
                    multiPoint:
                      enabled: [{name: ImageLocality, weight: 5}]
                      disabled: [{name: NodePorts}]
                    score:
                      disabled: [{name: "*"}]
                      enabled: [{name: NodeResourcesFit, weight: 7}]
                  pluginConfig:
                  - name: NodeResourcesFit
                    args:
                      apiVersion: kubescheduler.config.k8s.io/v1
                      kind: NodeResourcesFitArgs
                      ignoredResources: [example.com/gpu]
                      scoringStrategy:
                        type: RequestedToCapacityRatio
                        resources: [{name: cpu, weight: 3}, {name: memory}]
                        requestedToCapacityRatio: {shape: [{utilization: 0, score: 0}, {utilization: 100, score: 10}]}
                  - name: NodeAffinity
                    args:
                      addedAffinity:
                        requiredDuringSchedulingIgnoredDuringExecution:
                          nodeSelectorTerms: [{matchExpressions: [{key: pool, operator: In, values: [a]}]}]
                  - name: PodTopologySpread
                    args:
                      defaultingType: List
                      defaultConstraints: [{maxSkew: 2, topologyKey: rack, whenUnsatisfiable: ScheduleAnyway}]
                  - {name: DefaultPreemption, args: {minCandidateNodesAbsolute: 7}}
                  - {name: InterPodAffinity, args: {hardPodAffinityWeight: 9, ignorePreferredTermsOfExistingPods: true}}
                extenders:
                - urlPrefix: https://extender.example.com/api
                  filterVerb: filter
                  enableHTTPS: true
                  tlsConfig: {insecure: true, caData: aGVsbG8=}
                  httpTimeout: 2s
                  managedResources: [{name: example.com/fpga, ignoredByScheduler: true}]
                """
        );
        Assert.Equal(
            (8, 30, 2L, 10L, "/etc/kubernetes/scheduler.conf"),
            (
                configuration.Parallelism,
                configuration.PercentageOfNodesToScore,
                configuration.PodInitialBackoffSeconds,
                configuration.PodMaxBackoffSeconds,
                configuration.ClientConnection.Kubeconfig
            )
        );
        Assert.Equal(
            (false, TimeSpan.FromSeconds(30)),
            (configuration.LeaderElection!.LeaderElect, configuration.LeaderElection.LeaseDuration)
        );
        var profile = Assert.Single(configuration.Profiles);
        Assert.Equal(("packed", 50), (profile.SchedulerName, profile.PercentageOfNodesToScore));
        Assert.Equal(["NodeResourcesFit"], PluginOrder.Of("score", profile));
        Assert.Equal((7, 5), (PluginOrder.Weights(profile)["NodeResourcesFit"], PluginOrder.Weights(profile)["ImageLocality"]));
        var args = profile.Arguments;
        Assert.Equal([("cpu", 3L), ("memory", 1L)], args.NodeResourcesFit.ScoringStrategy.Resources.Select(r => (r.Name, r.Weight)));
        Assert.Equal(10, args.NodeResourcesFit.ScoringStrategy.RequestedToCapacityRatio!.Shape[1].Score);
        Assert.Equal(["example.com/gpu"], args.NodeResourcesFit.IgnoredResources);
        Assert.Equal(
            "pool",
            args.NodeAffinity.AddedAffinity!.RequiredDuringSchedulingIgnoredDuringExecution.NodeSelectorTerms[0].MatchExpressions[0].Key
        );
        Assert.Equal("rack", args.PodTopologySpread.DefaultConstraints[0].TopologyKey);
        Assert.Equal((10, 7), (args.DefaultPreemption.MinCandidateNodesPercentage, args.DefaultPreemption.MinCandidateNodesAbsolute));
        Assert.Equal((9, true), (args.InterPodAffinity.HardPodAffinityWeight, args.InterPodAffinity.IgnorePreferredTermsOfExistingPods));
        var extender = Assert.Single(configuration.Extenders);
        Assert.Equal(("filter", TimeSpan.FromSeconds(2), true), (extender.FilterVerb, extender.HttpTimeout, extender.EnableHTTPS));
        Assert.Equal("hello"u8.ToArray(), extender.TlsConfig!.CaData);
        Assert.True(Assert.Single(extender.ManagedResources).IgnoredByScheduler);
    }

    [Fact]
    public void A_file_that_says_nothing_is_what_the_scheduler_does_without_one()
    {
        var profile = Assert.Single(Parse(Header + "profiles: null").Profiles);
        Assert.Equal("default-scheduler", profile.SchedulerName);
        Assert.Equal(PluginOrder.Of("filter", new()), PluginOrder.Of("filter", profile));
    }

    [Theory]
    [InlineData("policy: {}", "policy: unknown field")]
    [InlineData("parallelism: many", "parallelism: \"many\" is not a whole number")]
    [InlineData("parallelism: 0", "parallelism: Invalid value: 0: should be an integer value greater than zero")]
    [InlineData("percentageOfNodesToScore: 101", "percentageOfNodesToScore: Invalid value: 101: not in valid range [0-100]")]
    [InlineData(
        "podInitialBackoffSeconds: 20",
        "podMaxBackoffSeconds: Invalid value: 10: must be greater than or equal to PodInitialBackoffSeconds"
    )]
    [InlineData(
        "metricsBindAddress: 0.0.0.0:10251",
        "metricsBindAddress: Invalid value: \"0.0.0.0:10251\": must be empty or with an explicit 0 port"
    )]
    [InlineData(
        "leaderElection: {resourceLock: endpoints}",
        "leaderElection.resourceLock: Invalid value: \"endpoints\": resourceLock value must be \"leases\""
    )]
    [InlineData("leaderElection: {leaseDuration: 5s}", "leaderElection: Invalid value: leaseDuration must be greater than renewDeadline")]
    [InlineData("leaderElection: {leaseDuration: 5}", "leaderElection.leaseDuration: \"5\" is not a duration like 15s")]
    [InlineData("profiles: {}", "profiles: must be a list")]
    [InlineData("profiles: [{schedulerName: a}, {}]", "profiles[1].schedulerName: Required value")]
    [InlineData(
        "profiles: [{schedulerName: a}, {schedulerName: a}]",
        "profiles[1].schedulerName: Duplicate value: \"profiles[0].schedulerName\""
    )]
    [InlineData("profiles: [{plugins: {score: {enabeld: []}}}]", "profiles[0].plugins.score.enabeld: unknown field")]
    [InlineData(
        "profiles: [{plugins: {filter: {enabled: [{name: Nonsense}]}}}]",
        "profiles[0].plugins.filter.enabled[0].name: Not found: \"Nonsense\""
    )]
    [InlineData(
        "profiles: [{plugins: {filter: {enabled: [{name: ImageLocality}]}}}]",
        "profiles[0].plugins.filter.enabled[0].name: Invalid value: \"ImageLocality\": does not extend filter"
    )]
    [InlineData(
        "profiles: [{pluginConfig: [{name: NodePorts, args: {}}]}]",
        "profiles[0].pluginConfig[0].args: Forbidden: plugin NodePorts takes no arguments"
    )]
    [InlineData(
        "profiles: [{pluginConfig: [{name: InterPodAffinity, args: {hardPodAffinityWeight: 101}}]}]",
        "profiles[0].pluginConfig[0].args.hardPodAffinityWeight: Invalid value: 101: not in valid range [0, 100]"
    )]
    [InlineData(
        "profiles: [{pluginConfig: [{name: InterPodAffinity, args: {weight: 1}}]}]",
        "profiles[0].pluginConfig[0].args.weight: unknown field"
    )]
    [InlineData(
        "profiles: [{pluginConfig: [{name: NodeResourcesFit, args: {scoringStrategy: {type: Best}}}]}]",
        "profiles[0].pluginConfig[0].args.scoringStrategy.type: Unsupported value: \"Best\": supported values: \"LeastAllocated\", "
            + "\"MostAllocated\", \"RequestedToCapacityRatio\""
    )]
    [InlineData(
        "profiles: [{pluginConfig: [{name: NodeResourcesFit, args: {scoringStrategy: {type: RequestedToCapacityRatio}}}]}]",
        "profiles[0].pluginConfig[0].args.scoringStrategy.requestedToCapacityRatio: Required value: must be specified when type is "
            + "RequestedToCapacityRatio"
    )]
    [InlineData(
        "profiles: [{pluginConfig: [{name: PodTopologySpread, args: {defaultConstraints: [{maxSkew: 1, topologyKey: a, whenUnsatisfiable: "
            + "ScheduleAnyway}]}}]}]",
        "profiles[0].pluginConfig[0].args.defaultingType: Invalid value: \"System\": when .defaultConstraints are not empty"
    )]
    [InlineData(
        "extenders: [{urlPrefix: 'http://e', prioritizeVerb: p}]",
        "extenders[0].weight: Invalid value: 0: must have a positive weight applied to it"
    )]
    [InlineData("extenders: [{urlPrefix: nowhere}]", "extenders[0].urlPrefix: Invalid value: \"nowhere\": must be an http or https URL")]
    [InlineData(
        "extenders: [{urlPrefix: 'http://a', bindVerb: b}, {urlPrefix: 'http://b', bindVerb: b}]",
        "extenders: Invalid value: \"found 2 extenders implementing bind\": only one extender can implement bind"
    )]
    [InlineData(
        "extenders: [{urlPrefix: 'http://a', managedResources: [{name: cpu}]}]",
        "extenders[0].managedResources[0].name: Invalid value: \"cpu\": is an invalid extended resource name"
    )]
    public void Names_what_it_refuses(string yaml, string expected) =>
        Assert.Contains($": {expected}", Assert.Throws<UsageException>(() => Parse(Header + yaml)).Message, StringComparison.Ordinal);

    [Fact]
    public void Names_all_that_is_wrong_at_once() =>
        Assert.Matches(
            @"^3 problems:\n.*line 3: a: unknown.*\n.*line 4: profiles\[0\].b: unknown.*\n.*line 5: parallelism: Invalid value: 0.*$",
            Assert.Throws<UsageException>(() => Parse(Header + "a: 1\nprofiles: [{b: 1}]\nparallelism: 0")).Message
        );

    [Fact]
    public void No_text_ends_in_another_exception() =>
        SpoiledFiles.Check<UsageException>(
            Header
                + """
                leaderElection: {leaderElect: true, leaseDuration: 15s}
                extenders:
                - urlPrefix: http://e
                  managedResources: [{name: a.b/c}]
                profiles:
                - schedulerName: a
                  plugins:
                    score:
                      enabled: [{name: ImageLocality, weight: 2}]
                  pluginConfig:
                  - name: NodeResourcesFit
                    args:
                      scoringStrategy: {type: MostAllocated, resources: [{name: cpu, weight: 1}]}
                  - name: PodTopologySpread
                    args:
                      defaultingType: List
                      defaultConstraints: [{maxSkew: 1, topologyKey: a, whenUnsatisfiable: ScheduleAnyway}]
                  - name: NodeAffinity
                    args:
                      addedAffinity:
                        requiredDuringSchedulingIgnoredDuringExecution:
                          nodeSelectorTerms:
                          - matchExpressions: [{key: a, operator: In, values: [b]}]
                """,
            text => Parse(text)
        );

    [Fact]
    public void A_shape_for_volumes_needs_its_gate()
    {
        const string Profile = "profiles: [{pluginConfig: [{name: VolumeBinding, args: {shape: [{utilization: 0, score: 1}]}}]}]";
        var configuration = Parse(Header + Profile);

        configuration.RequireGates(FeatureGates.DefaultsOf(KubernetesVersion.Latest));
        Assert.Throws<UsageException>(() => configuration.RequireGates(FeatureGates.DefaultsOf(KubernetesVersion.Unstated)));
        Assert.Throws<UsageException>(() => Parse(Header + Profile.Replace("score: 1", "score: 11", StringComparison.Ordinal)));
    }

    internal static SchedulerConfiguration Parse(string text) => SchedulerFile.Read(ConfigurationFile.Parse(text, "config.yaml"));
}
