using Ballast.ControllerManager.ControllerRevisions;
using Ballast.ControllerManager.StatefulSets;
using k8s.Models;

namespace Ballast.ControllerManager.Tests.StatefulSets;

/// <summary>Every step that a StatefulSet's pods can call for. Pods are written <c>ORDINAL STATE</c>, with <c>old</c> for a former
/// revision.</summary>
public sealed class ReplicasTests
{
    private static readonly DateTime Now = new(2026, 1, 1, 12, 0, 0, DateTimeKind.Utc);

    [Theory]
    // each waits for the one before
    [InlineData(3, "", "create 0")]
    [InlineData(3, "0 pending", "")]
    [InlineData(3, "0 unready", "")]
    [InlineData(3, "0 ready", "create 1")]
    [InlineData(3, "0 ready, 2 ready", "create 1")]
    [InlineData(3, "1 ready, 2 ready", "create 0")]
    // an ended pod goes first; while it goes its name is taken
    [InlineData(3, "0 failed", "delete 0")]
    [InlineData(3, "0 succeeded, 1 ready", "delete 0")]
    [InlineData(3, "0 failed going", "")]
    [InlineData(3, "0 ready going, 1 ready", "")]
    // too many: from the highest, one at a time, when the others are well
    [InlineData(1, "0 ready, 1 ready, 2 ready", "delete 2")]
    [InlineData(1, "0 ready, 1 ready, 2 ready going", "")]
    [InlineData(1, "0 unready, 1 ready, 2 ready", "")]
    [InlineData(1, "0 ready, 1 unready, 2 unready", "")]
    [InlineData(1, "0 ready, 1 ready, 2 unready", "delete 2")]
    [InlineData(1, "0 ready, 1 unready, 2 ready", "delete 2")]
    [InlineData(0, "0 failed", "delete 0")]
    // old ones: from the highest, one at a time
    [InlineData(3, "0 ready old, 1 ready old, 2 ready old", "delete 2")]
    [InlineData(3, "0 ready old, 1 ready old, 2 ready", "delete 1")]
    [InlineData(3, "0 ready old, 1 ready old, 2 pending", "")]
    [InlineData(3, "0 ready old, 1 ready old, 2 unready old", "")]
    [InlineData(3, "0 ready, 1 ready, 2 ready", "")]
    [InlineData(2, "0 ready old, 1 ready old, 2 ready old", "delete 2")]
    public void In_order(int size, string pods, string step) => Assert.Equal(step, Next(Make.StatefulSet("web", size), pods));

    [Theory]
    [InlineData(3, "", "create 0 1 2")]
    [InlineData(3, "1 pending", "create 0 2")]
    [InlineData(3, "0 failed, 1 pending", "create 2 delete 0")]
    [InlineData(3, "0 failed going, 1 pending, 2 pending", "")]
    [InlineData(1, "0 unready, 1 ready, 2 unready, 3 ready going", "delete 2 1")]
    [InlineData(3, "0 ready old, 1 ready old, 2 ready old", "delete 2")]
    [InlineData(3, "0 ready old, 1 ready old, 2 pending", "")]
    [InlineData(3, "0 unready old, 1 ready old, 2 ready old", "delete 2")]
    [InlineData(3, "0 unready old, 1 unready old, 2 unready old", "delete 2")]
    [InlineData(3, "0 unready old, 1 ready old, 2 ready old going", "")]
    public void All_at_once(int size, string pods, string step) =>
        Assert.Equal(step, Next(Make.StatefulSet("web", size, "Parallel"), pods));

    [Theory]
    [InlineData("OrderedReady", "2", "0 ready old, 1 ready old, 2 ready old, 3 ready old", "delete 3 2")]
    [InlineData("OrderedReady", "50%", "0 ready old, 1 ready old, 2 ready old, 3 ready", "delete 2 1")]
    [InlineData("OrderedReady", "1%", "0 ready old, 1 ready old, 2 ready old, 3 ready old", "delete 3")]
    [InlineData("Parallel", "2", "0 ready old, 1 ready old, 2 ready old, 3 pending", "delete 2")]
    [InlineData("Parallel", "2", "0 ready old, 1 ready old, 2 pending, 3 pending", "")]
    [InlineData("Parallel", "2", "0 unready old, 1 unready old, 2 ready old, 3 ready old", "delete 1 0")]
    [InlineData("Parallel", "1", "0 unready old, 1 unready old, 2 unready old, 3 unready old", "delete 3")]
    [InlineData("Parallel", "1", "0 unready old, 1 unready old, 2 unready old, 3 unready old going", "")]
    [InlineData("Parallel", "1", "0 unready old, 1 unready old, 2 unready old, 3 pending", "")]
    [InlineData("Parallel", "3", "0 unready old, 1 ready old, 2 ready old, 3 ready old", "delete 0 3 2")]
    public void No_more_are_unavailable_than_may_be(string management, string maxUnavailable, string pods, string step)
    {
        var set = Make.StatefulSet("web", 4, management);
        set.Spec.UpdateStrategy.RollingUpdate.MaxUnavailable = maxUnavailable;
        Assert.Equal(step, Next(set, pods));
    }

    [Theory]
    [InlineData(2, 0, "0 ready old, 1 ready old, 2 ready old", "delete 2")]
    [InlineData(2, 0, "0 ready old, 1 ready old, 2 ready", "")]
    [InlineData(5, 0, "0 ready old, 1 ready old, 2 ready old", "")]
    [InlineData(1, 10, "10 ready old, 11 ready old, 12 ready", "delete 11")]
    [InlineData(1, 10, "10 ready old, 11 ready, 12 ready", "")]
    public void Below_the_partition_old_ones_stay(int partition, int start, string pods, string step)
    {
        var set = Make.StatefulSet("web", 3);
        set.Spec.Ordinals = new() { Start = start };
        set.Spec.UpdateStrategy.RollingUpdate.Partition = partition;
        Assert.Equal(step, Next(set, pods));
    }

    [Fact]
    public void OnDelete_replaces_nothing()
    {
        var set = Make.StatefulSet("web", 2);
        set.Spec.UpdateStrategy = new() { Type = "OnDelete" };
        Assert.Equal("", Next(set, "0 ready old, 1 ready old"));
        Assert.Equal("create 1", Next(set, "0 ready old"));
    }

    [Theory]
    [InlineData(36, "old")]
    [InlineData(37, "new")]
    public void With_OnDelete_the_current_revision_advances_since_1_37(int minor, string current)
    {
        var set = Make.StatefulSet("web", 1);
        set.Spec.UpdateStrategy = new() { Type = "OnDelete" };
        var version = ComponentBase.KubernetesVersion.Find(minor)!;
        Assert.Equal(current, StatefulSetStatus.Of(set, [Pod("0 ready")], "old", "new", Now, version).CurrentRevision);
    }

    [Theory]
    [InlineData("0 ready", "new")]
    [InlineData("1 ready", "old")]
    public void A_surplus_pod_does_not_complete_a_rollout_for_a_missing_one(string pod, string current)
    {
        var (set, version) = (Make.StatefulSet("web", 1), ComponentBase.KubernetesVersion.Find(37)!);
        Assert.Equal(current, StatefulSetStatus.Of(set, [Pod(pod)], "old", "new", Now, version).CurrentRevision);
    }

    [Fact]
    public void A_new_start_makes_the_new_ones_first_and_then_lets_the_old_ones_go()
    {
        var set = Make.StatefulSet("web", 2);
        set.Spec.Ordinals = new() { Start = 1 };
        Assert.Equal("create 2", Next(set, "0 ready, 1 ready"));
        Assert.Equal("delete 0", Next(set, "0 ready, 1 ready, 2 ready"));
    }

    [Fact]
    public void A_pod_counts_when_it_has_been_ready_long_enough()
    {
        var set = Make.StatefulSet("web", 2);
        set.Spec.MinReadySeconds = 60; // they have been ready for a minute
        Assert.Equal("create 1", Next(set, "0 ready"));
        set.Spec.MinReadySeconds = int.MaxValue;
        Assert.Equal("", Next(set, "0 ready"));
    }

    [Fact]
    public void A_name_whose_claims_are_about_to_go_waits()
    {
        Assert.Equal("", Next(Make.StatefulSet("web", 3), "0 ready", ordinal => ordinal != 1));
        Assert.Equal("create 2", Next(Make.StatefulSet("web", 3, "Parallel"), "0 ready", ordinal => ordinal != 1));
    }

    [Theory]
    [InlineData("OrderedReady", 1)]
    [InlineData("Parallel", 500)]
    public void Billions_are_begun_like_a_few(string management, int created)
    {
        var set = Make.StatefulSet("web", int.MaxValue, management);
        set.Spec.Ordinals = new() { Start = int.MaxValue - 1000 };
        Assert.Equal(created, new Replicas(set, [], Now, _ => true).Next("new").Create.Count);
        set.Spec.Ordinals = null;
        Assert.Equal(created, new Replicas(set, [], Now, _ => true).Next("new").Create.Count);
    }

    private static string Next(V1StatefulSet set, string pods, Func<int, bool>? mayCreate = null)
    {
        var step = new Replicas(
            set,
            pods.Split(", ", StringSplitOptions.RemoveEmptyEntries).Select(Pod),
            Now,
            mayCreate ?? (_ => true)
        ).Next("new");
        return string.Join(
            " ",
            [
                .. step.Create.Count > 0 ? (string[])["create", .. step.Create.Select(o => $"{o}")] : [],
                .. step.Delete.Count > 0 ? (string[])["delete", .. step.Delete.Select(p => p.Metadata.Name[4..])] : [],
            ]
        );
    }

    private static V1Pod Pod(string text)
    {
        var words = text.Split(' ');
        var pod = Make.Pod($"web-{words[0]}", "web");
        pod.Metadata.Labels[RevisionData.HashLabel] = words.Contains("old") ? "old" : "new";
        pod.Metadata.DeletionTimestamp = words.Contains("going") ? Now : null;
        pod.Status = new()
        {
            Phase = words[1] switch
            {
                "pending" => "Pending",
                "failed" => "Failed",
                "succeeded" => "Succeeded",
                _ => "Running",
            },
            Conditions =
                words[1] == "ready"
                    ?
                    [
                        new()
                        {
                            Type = "Ready",
                            Status = "True",
                            LastTransitionTime = Now.AddMinutes(-1),
                        },
                    ]
                    : null,
        };
        return pod;
    }
}
