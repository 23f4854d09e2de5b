using System.Diagnostics;
using Ballast.ControllerManager.Jobs;
using Ballast.Testing;
using k8s.Models;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.ControllerManager.Tests.Jobs;

[Collection(nameof(Idle))]
public sealed class JobTests : IAsyncDisposable
{
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private readonly Cluster _cluster;

    public JobTests() => _cluster = new(_time);

    [Fact]
    public async Task Runs_as_many_at_once_as_it_may_until_enough_have_succeeded()
    {
        await StartAsync(Make.Job("sum", completions: 3, parallelism: 2));
        var running = await StatusAsync(s => s is { Active: 2, Ready: 2 });
        Assert.Equal(0, running.Terminating);
        Assert.Equal(_time.GetUtcNow().UtcDateTime, running.StartTime!.Value, TimeSpan.FromSeconds(1));
        Assert.All(await PodsAsync(), p => Assert.Equal(["batch.kubernetes.io/job-tracking"], p.Metadata.Finalizers));
        await EndAsync((await PodsAsync())[0], "Succeeded");
        await StatusAsync(s => s is { Ready: 2, Active: 2, Succeeded: 1 });
        await EndAllAsync("Succeeded");
        var done = await StatusAsync(s => s.CompletionTime is not null);
        Assert.Equal((3, null, null, 0, 0), (done.Succeeded, done.Failed, done.Active, done.Ready, done.Terminating));
        Assert.Equal(["SuccessCriteriaMet CompletionsReached", "Complete CompletionsReached"], Conditions(done));
        Assert.Equal(3, (await PodsAsync()).Count);
        Assert.All(await PodsAsync(), p => Assert.Empty(p.Metadata.Finalizers ?? []));
        await _cluster.Events.SingleAsync("Normal Completed Job completed");
    }

    [Theory]
    [InlineData(2, false)]
    [InlineData(3, true)]
    public async Task More_successes_than_completions_are_a_warning(int succeeded, bool isWarned)
    {
        var job = await _cluster.Client.Resources<V1Job>().CreateAsync(Make.Job("sum", completions: 2), Cluster.Cancel);
        await _cluster.Client.Resources<V1Job>().UpdateStatusAsync(job with { Status = new() { Succeeded = succeeded } }, Cluster.Cancel);
        await _cluster.RunAsync(c => new JobController(c));
        const string Warning = "Warning TooManySucceededPods Too many succeeded pods running after completion count reached";
        await _cluster.Events.UntilAsync("Normal Completed Job completed");
        await (isWarned ? _cluster.Events.UntilAsync(Warning) : _cluster.Events.NoneAsync(Warning, before: "Normal Completed *"));
    }

    [Fact]
    public void Pods_are_not_built_before_their_turn()
    {
        var job = Make.Job("sum", completions: 500, parallelism: 500);
        job.Spec.CompletionMode = "Indexed";
        job.Spec.Template.Spec.Containers = [.. Enumerable.Range(0, 200).Select(i => new V1Container { Name = $"c{i}" })];
        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Equal(500, Step.Next(new(job, []), DateTime.UtcNow).Create.Count);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 2 << 20);
    }

    [Fact]
    public async Task Without_a_number_of_completions_the_first_success_is_the_last_pod()
    {
        await StartAsync(Make.Job("sum", completions: null, parallelism: 3));
        await StatusAsync(s => s is { Active: 3, Ready: 3 });
        await EndAsync((await PodsAsync())[0], "Succeeded");
        await StatusAsync(s => s is { Ready: 2, Active: 2, Succeeded: 1 });
        await EndAllAsync("Succeeded");
        Assert.Equal(3, (await StatusAsync(s => s.CompletionTime is not null)).Succeeded);
    }

    [Fact]
    public async Task Suspended_after_its_first_success_it_completes_and_keeps_its_start_time()
    {
        await StartAsync(Make.Job("sum", completions: null, parallelism: 3));
        await StatusAsync(s => s is { Active: 3, Ready: 3 });
        await EndAsync((await PodsAsync())[0], "Succeeded");
        var running = await StatusAsync(s => s is { Active: 2, Succeeded: 1 });

        await PatchAsync(new { spec = new { suspend = true } });

        var complete = await StatusAsync(s => s.CompletionTime is not null);
        Assert.Equal(["SuccessCriteriaMet CompletionsReached", "Complete CompletionsReached"], Conditions(complete));
        Assert.Equal((running.StartTime, 1, null), (complete.StartTime, complete.Succeeded, complete.Failed));
    }

    [Fact]
    public async Task Pods_that_fail_are_replaced_later_and_later_until_the_limit()
    {
        await StartAsync(Make.Job("sum", backoffLimit: 2));
        foreach (var (failures, seconds) in new[] { (1, 10), (2, 20) })
        {
            await StatusAsync(s => s is { Active: 1, Ready: 1 });
            await EndAllAsync("Failed");
            await StatusAsync(s => s.Failed == failures && s.Active is null);
            _time.Advance(TimeSpan.FromSeconds(seconds - 2));
            await StatusAsync(s => s.Active is null);
            Assert.Equal(failures, (await PodsAsync()).Count);
            _time.Advance(TimeSpan.FromSeconds(3));
        }
        await StatusAsync(s => s is { Active: 1, Ready: 1 });
        await EndAllAsync("Failed");
        var status = await StatusAsync(s => s.Conditions?.Any(c => c.Type == "Failed") == true);
        Assert.Equal(["FailureTarget BackoffLimitExceeded", "Failed BackoffLimitExceeded"], Conditions(status));
        Assert.Equal((3, null), (status.Failed, status.CompletionTime));
        await _cluster.Events.SingleAsync("Warning BackoffLimitExceeded Job has reached the specified backoff limit");
    }

    [Fact]
    public async Task Each_index_has_a_pod_that_knows_it()
    {
        var job = Indexed("sum", 3);
        job.Spec.Parallelism = 2;
        await StartAsync(job);
        await StatusAsync(s => s is { Active: 2, Ready: 2 });
        var pod = Assert.Single(await PodsAsync(), p => IndexOf(p) == "1");
        Assert.StartsWith("sum-1-", pod.Metadata.Name, StringComparison.Ordinal);
        Assert.Equal(("sum-1", "1"), (pod.Spec.Hostname, pod.Metadata.Labels["batch.kubernetes.io/job-completion-index"]));
        var variable = Assert.Single(pod.Spec.Containers[0].Env);
        Assert.Equal("JOB_COMPLETION_INDEX", variable.Name);
        Assert.Equal("metadata.labels['batch.kubernetes.io/job-completion-index']", variable.ValueFrom.FieldRef.FieldPath);
        await EndAsync(pod, "Succeeded");
        Assert.Equal("1", (await StatusAsync(s => s is { Succeeded: 1, Active: 2, Ready: 2 })).CompletedIndexes);
        await EndAllAsync("Succeeded");
        Assert.Equal("0-2", (await StatusAsync(s => s.CompletionTime is not null)).CompletedIndexes);
        Assert.Equal(["0", "1", "2"], (await PodsAsync()).Select(IndexOf).Order());
    }

    [Fact]
    public async Task Each_index_fails_by_itself_where_it_has_a_limit()
    {
        var job = Indexed("sum", 2);
        (job.Spec.BackoffLimitPerIndex, job.Spec.BackoffLimit) = (1, int.MaxValue);
        await StartAsync(job);
        await StatusAsync(s => s is { Active: 2, Ready: 2 });
        await EndAsync((await PodsAsync()).Single(p => IndexOf(p) == "0"), "Failed");
        await StatusAsync(s => s is { Active: 1, Ready: 1 });
        _time.Advance(TimeSpan.FromSeconds(11));
        await StatusAsync(s => s is { Active: 2, Ready: 2, Failed: 1, FailedIndexes: "" });
        var second = (await PodsAsync()).Single(p => IndexOf(p) == "0" && !p.Status.Phase.Equals("Failed", StringComparison.Ordinal));
        Assert.Equal("1", second.Metadata.Annotations["batch.kubernetes.io/job-index-failure-count"]);
        await EndAsync(second, "Failed");
        await StatusAsync(s => s is { FailedIndexes: "0", Failed: 2, Active: 1 }); // the other goes on
        await EndAllAsync("Succeeded");
        var status = await StatusAsync(s => s.Conditions?.Any(c => c.Type == "Failed") == true);
        Assert.Equal(["FailureTarget FailedIndexes", "Failed FailedIndexes"], Conditions(status));
        Assert.Equal(("1", 1), (status.CompletedIndexes, status.Succeeded));
    }

    [Fact]
    public async Task Too_many_failed_indexes_end_the_others()
    {
        var job = Indexed("sum", 3);
        (job.Spec.BackoffLimitPerIndex, job.Spec.MaxFailedIndexes, job.Spec.BackoffLimit) = (0, 0, int.MaxValue);
        await StartAsync(job);
        await StatusAsync(s => s is { Active: 3, Ready: 3 });
        await EndAsync((await PodsAsync())[0], "Failed");
        var status = await StatusAsync(s => s.Conditions?.Any(c => c.Type == "Failed") == true);
        Assert.Equal("Failed MaxFailedIndexesExceeded", Conditions(status)[1]);
        Assert.Matches("^[0-2]$", status.FailedIndexes);
        Assert.Equal((3, null), (status.Failed, status.Active));
        await _cluster.UntilAsync(async () => (await PodsAsync()).Count == 1, "the others to be gone");
    }

    [Theory]
    [InlineData("FailJob", 42, "Failed PodFailurePolicy")]
    [InlineData("Ignore", 42, null)]
    [InlineData("FailJob", 1, "Failed BackoffLimitExceeded")]
    public async Task The_failure_policy_decides_what_a_failure_means(string action, int exitCode, string? end)
    {
        var job = Make.Job("sum", backoffLimit: 0);
        var codes = new V1PodFailurePolicyOnExitCodesRequirement { OperatorProperty = "In", Values = [42] };
        job.Spec.PodFailurePolicy = new() { Rules = [new() { Action = action, OnExitCodes = codes }] };
        await StartAsync(job);
        await StatusAsync(s => s is { Active: 1, Ready: 1 });
        var pod = (await PodsAsync())[0];
        await EndAsync(pod, "Failed", exitCode);
        if (end is not null)
        {
            var status = await StatusAsync(s => s.Conditions?.Any(c => c.Type == "Failed") == true);
            Assert.Equal(end, Conditions(status)[1]);
            if (exitCode == 42)
                Assert.Equal(
                    $"Container app for pod default/{pod.Metadata.Name} failed with exit code 42 matching FailJob rule at index 0",
                    status.Conditions[1].Message
                );
            return;
        }
        await StatusAsync(s => s.Active is null);
        _time.Advance(TimeSpan.FromSeconds(11));
        Assert.Null((await StatusAsync(s => s is { Active: 1, Ready: 1 })).Failed);
    }

    [Fact]
    public async Task The_success_policy_ends_the_rest()
    {
        var job = Indexed("sum", 4);
        job.Spec.SuccessPolicy = new() { Rules = [new() { SucceededIndexes = "0-2", SucceededCount = 2 }] };
        await StartAsync(job);
        await StatusAsync(s => s is { Active: 4, Ready: 4 });
        foreach (var pod in (await PodsAsync()).Where(p => IndexOf(p) is "0" or "2"))
            await EndAsync(pod, "Succeeded");
        var status = await StatusAsync(s => s.CompletionTime is not null);
        Assert.Equal(["SuccessCriteriaMet SuccessPolicy", "Complete SuccessPolicy"], Conditions(status));
        Assert.Equal(("0,2", "Matched rules at index 0"), (status.CompletedIndexes, status.Conditions[0].Message));
        Assert.Null(status.Failed);
    }

    [Fact]
    public async Task A_pod_that_was_deleted_is_replaced_as_late_as_one_that_failed()
    {
        await StartAsync(Make.Job("sum"));
        await StatusAsync(s => s is { Active: 1, Ready: 1 });
        await _cluster.Client.Resources<V1Pod>().DeleteAsync("default", (await PodsAsync())[0].Metadata.Name, null, Cluster.Cancel);
        await StatusAsync(s => s is { Failed: 1, Terminating: 0 });
        Assert.Empty(await PodsAsync());
        // The API server dated the deletion by the real clock.
        _time.SetUtcNow(DateTimeOffset.UtcNow.AddSeconds(11));
        await StatusAsync(s => s is { Active: 1, Ready: 1 });
    }

    [Fact]
    public void A_deleted_pod_that_was_counted_as_failed_does_not_end_the_pause_by_exiting_with_0()
    {
        var (job, pod) = (Make.Job("sum"), Make.Pod("sum", "sum"));
        (pod.Metadata.Uid, pod.Metadata.DeletionTimestamp) = ("deleted", DateTime.UtcNow);
        pod.Metadata.Finalizers = ["batch.kubernetes.io/job-tracking"];
        var counted = new Tally(job, [pod]).Streak;
        (pod.Metadata.Finalizers, pod.Status) = (null, new() { Phase = "Succeeded" });
        Assert.Equal(["deleted"], new Tally(job, [pod], counted).Streak.Failures.Keys);
    }

    [Fact]
    public void The_pause_begins_when_the_last_sidecar_has_ended()
    {
        var (pod, now) = (Make.Pod("sum", "sum"), DateTime.UtcNow);
        pod.Spec.InitContainers = [new() { Name = "proxy", RestartPolicy = "Always" }];
        pod.Status = new() { ContainerStatuses = [Ended("app", now.AddSeconds(-30))], InitContainerStatuses = [Ended("proxy", now)] };
        Assert.Equal(now, new JobPod(Make.Job("sum"), pod).EndedAt);

        static V1ContainerStatus Ended(string name, DateTime at) =>
            new()
            {
                Name = name,
                State = new() { Terminated = new() { FinishedAt = at } },
            };
    }

    [Fact]
    public async Task Suspended_it_has_no_pods_and_its_deadline_starts_when_it_resumes()
    {
        var job = Make.Job("sum", completions: 2, parallelism: 2, backoffLimit: 0);
        job.Spec.ActiveDeadlineSeconds = 600;
        await StartAsync(job);
        await StatusAsync(s => s is { Active: 2, Ready: 2 });
        await PatchAsync(new { spec = new { suspend = true } });
        var suspended = await StatusAsync(s => s is { Active: null, Terminating: 0 } && s.Conditions?.Count == 1);
        Assert.Equal(["Suspended JobSuspended"], Conditions(suspended));
        Assert.Equal((null, null), (suspended.Failed, suspended.StartTime));
        _time.Advance(TimeSpan.FromHours(1));
        await PatchAsync(new { spec = new { suspend = false } });
        var resumed = await StatusAsync(s => s is { Active: 2, Ready: 2 });
        Assert.Equal(("False", "JobResumed"), (resumed.Conditions[0].Status, resumed.Conditions[0].Reason));
        Assert.Equal(_time.GetUtcNow().UtcDateTime, resumed.StartTime!.Value, TimeSpan.FromSeconds(1));
        _time.Advance(TimeSpan.FromSeconds(601));
        var failed = await StatusAsync(s => s.Conditions.Any(c => c.Type == "Failed"));
        Assert.Equal("Failed DeadlineExceeded", Conditions(failed)[^1]);
        Assert.Equal(2, failed.Failed);
        Assert.Equal(
            ["Normal Suspended Job suspended", "Normal Resumed Job resumed"],
            await _cluster.Events.UntilAsync("Normal *ed Job *ed", 2)
        );
    }

    [Theory]
    [InlineData("Failed", 1)]
    [InlineData("TerminatingOrFailed", 2)]
    public async Task A_pod_on_its_way_out_is_replaced_when_the_policy_says(string policy, int pods)
    {
        var job = Make.Job("sum");
        job.Spec.PodReplacementPolicy = policy;
        await StartAsync(job, letGo: false);
        await StatusAsync(s => s.Ready == 1);
        var old = (await PodsAsync())[0];
        await _cluster.Client.Resources<V1Pod>().DeleteAsync("default", old.Metadata.Name, null, Cluster.Cancel);
        await StatusAsync(s => s.Terminating == 1);
        _time.Advance(TimeSpan.FromSeconds(11));
        await _cluster.UntilAsync(async () => (await PodsAsync()).Count == pods, $"{pods} pods");
        await EndAsync(old, "Failed");
        _time.Advance(TimeSpan.FromSeconds(60));
        await StatusAsync(s => s is { Active: 1, Terminating: 0, Failed: 1 });
    }

    [Fact]
    public async Task Every_pod_is_counted_once_whenever_the_controller_dies()
    {
        const int Completions = 12;
        var random = new Random(11);
        await _cluster.RunPodsAsync();
        await _cluster
            .Client.Resources<V1Job>()
            .CreateAsync(Make.Job("sum", Completions, parallelism: 4, backoffLimit: 1000), Cluster.Cancel);
        var ended = new Dictionary<string, string>();
        for (var life = 0; !IsDone(await _cluster.GetAsync<V1Job>("sum")); life++)
        {
            Assert.True(life < 500, "it does not end");
            // From some write on the process is dead: nothing of it reaches the server any more.
            var writes = random.Next(1, 12);
            await using (var controller = new Cluster(_time, server: _cluster.Server))
            {
                var own = 0;
                _cluster.Server.Intercept = (request, _) =>
                    request.Method != HttpMethod.Get && request.Headers.UserAgent.ToString() == "mortal" && ++own > writes
                        ? throw new HttpRequestException("the process is dead")
                        : Task.FromResult<HttpResponseMessage?>(null);
                using var client = _cluster.Server.CreateClient("mortal");
                await controller.RunAsync(c => new JobController(c with { Client = client }));
                for (var lived = Stopwatch.StartNew(); own <= writes && lived.ElapsedMilliseconds < 200; )
                {
                    await Task.Delay(5, Cluster.Cancel);
                    _time.Advance(TimeSpan.FromSeconds(1)); // for what is tried again
                }
            }
            _cluster.Server.Intercept = null;
            foreach (var pod in (await PodsAsync()).Where(p => p.Status.Phase is "Running" && random.Next(2) == 0))
            {
                ended[pod.Metadata.Uid] = random.Next(4) == 0 ? "Failed" : "Succeeded";
                await EndAsync(pod, ended[pod.Metadata.Uid]);
            }
            _time.Advance(TimeSpan.FromMinutes(11));
        }
        var status = (await _cluster.GetAsync<V1Job>("sum")).Status;
        Assert.Equal((Completions, ended.Values.Count(e => e == "Failed")), (status.Succeeded, status.Failed ?? 0));
        Assert.Equal(Completions, ended.Values.Count(e => e == "Succeeded"));

        static bool IsDone(V1Job job) => job.Status?.CompletionTime is not null;
    }

    [Fact]
    public async Task Pods_whose_job_is_gone_can_go()
    {
        await StartAsync(Make.Job("sum", completions: 2, parallelism: 2));
        await StatusAsync(s => s.Ready == 2);
        await _cluster.Client.Resources<V1Job>().DeleteAsync("default", "sum", null, Cluster.Cancel);
        await _cluster.UntilAsync(
            async () => (await PodsAsync()).All(p => p.Metadata.Finalizers is not { Count: > 0 }),
            "the finalizers to go"
        );
    }

    [Fact]
    public async Task An_orphan_is_adopted_and_counts_again()
    {
        await StartAsync(Make.Job("sum"));
        await StatusAsync(s => s is { Active: 1, Ready: 1 });
        var name = (await PodsAsync())[0].Metadata.Name;
        var orphan = new { metadata = new { ownerReferences = Array.Empty<object>(), finalizers = Array.Empty<object>() } };
        await _cluster.Client.Resources<V1Pod>().MergePatchAsync("default", name, orphan, Cluster.Cancel);
        await _cluster.UntilAsync(
            async () => (await PodsAsync())[0].Metadata is { OwnerReferences.Count: 1, Finalizers.Count: 1 },
            "adoption"
        );
        await EndAllAsync("Succeeded");
        await StatusAsync(s => s is { CompletionTime: not null, Succeeded: 1 });
    }

    [Fact]
    public async Task A_pod_that_no_longer_matches_is_released_and_replaced()
    {
        await StartAsync(Make.Job("sum"));
        await StatusAsync(s => s is { Active: 1, Ready: 1 });
        var name = (await PodsAsync())[0].Metadata.Name;
        var pods = _cluster.Client.Resources<V1Pod>();

        await pods.MergePatchAsync("default", name, new { metadata = new { labels = new { app = "other" } } }, Cluster.Cancel);

        await _cluster.UntilAsync(
            async () => (await _cluster.GetAsync<V1Pod>(name)).Metadata.OwnerReferences is null or { Count: 0 },
            "the release"
        );
        await _cluster.UntilAsync(async () => (await _cluster.ListAsync<V1Pod>()).Count == 2, "its replacement");
    }

    [Fact]
    public async Task Another_controllers_job_is_left_alone()
    {
        var job = Make.Job("theirs");
        job.Spec.ManagedBy = "example.com/queue";
        await StartAsync(job);
        await _cluster.Client.Resources<V1Job>().CreateAsync(Make.Job("sum"), Cluster.Cancel);
        await StatusAsync(s => s is { Active: 1, Ready: 1 });
        Assert.Null((await _cluster.GetAsync<V1Job>("theirs")).Status);
        Assert.Equal(["sum"], (await PodsAsync()).Select(p => p.Metadata.Labels["app"]));
    }

    [Fact]
    public async Task A_job_that_has_succeeded_gets_no_pod_while_its_watch_lags()
    {
        await StartAsync(Make.Job("sum"));
        await StatusAsync(status => status.Ready == 1);
        await Idle.WaitAsync();
        var release = _cluster.Server.HoldWatches("jobs");

        await EndAllAsync("Succeeded");
        await Idle.WaitAsync();
        await _cluster.Client.Resources<V1Pod>().DeleteAsync("default", (await PodsAsync())[0].Name(), null, Cluster.Cancel);
        await Idle.WaitAsync();
        release();

        await StatusAsync(status => status.CompletionTime is not null);
        await _cluster.Events.SingleAsync("Normal SuccessfulCreate *");
    }

    [Fact]
    public async Task Absurd_jobs_and_refused_pods_do_not_hold_up_others()
    {
        _cluster.Refuse = pod => pod.Metadata.Labels["app"] == "refused" ? "no" : null;
        var huge = Indexed("huge", int.MaxValue);
        (huge.Spec.ActiveDeadlineSeconds, huge.Spec.BackoffLimitPerIndex, huge.Spec.Parallelism) = (long.MaxValue, int.MaxValue, 1);
        var broken = Make.Job("broken");
        broken.Spec.Selector = new() { MatchExpressions = [new() { Key = "a", OperatorProperty = "Sideways" }] };
        await StartAsync(huge);
        await _cluster.Client.Resources<V1Job>().CreateAsync(broken, Cluster.Cancel);
        await _cluster.Client.Resources<V1Job>().CreateAsync(Make.Job("refused"), Cluster.Cancel);
        await _cluster.Client.Resources<V1Job>().CreateAsync(Make.Job("sum"), Cluster.Cancel);
        await StatusAsync(s => s is { Active: 1, Ready: 1 });
        await _cluster.UntilAsync(async () => (await _cluster.GetAsync<V1Job>("huge")).Status?.Active == 1, "the huge job's first pod");
        await _cluster.Events.UntilAsync("Warning FailedCreate Error creating: no");
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private static V1Job Indexed(string name, int completions)
    {
        var job = Make.Job(name, completions, completions);
        job.Spec.CompletionMode = "Indexed";
        return job;
    }

    private static string IndexOf(V1Pod pod) => pod.Metadata.Annotations["batch.kubernetes.io/job-completion-index"];

    private static string[] Conditions(V1JobStatus status) =>
        [.. status.Conditions.Where(c => c.Status == "True").Select(c => $"{c.Type} {c.Reason}")];

    private async Task StartAsync(V1Job job, bool letGo = true)
    {
        if (letGo)
            await _cluster.RunPodsAsync();
        else
            _ = RunFirstPodAsync();
        await _cluster.RunAsync(c => new JobController(c));
        await _cluster.Client.Resources<V1Job>().CreateAsync(job, Cluster.Cancel);
    }

    /// <summary>Binds and starts one pod; nobody ever ends it.</summary>
    private async Task RunFirstPodAsync()
    {
        await _cluster.UntilAsync(async () => (await PodsAsync()).Count > 0, "the first pod");
        var name = (await PodsAsync())[0].Metadata.Name;
        var binding = new { target = new { kind = "Node", name = "node-1" } };
        await _cluster.Client.Resources<V1Pod>().PostAsync("default", name, "binding", binding, Cluster.Cancel);
        var conditions = new[] { new { type = "Ready", status = "True" } };
        await _cluster
            .Client.Resources<V1Pod>()
            .MergePatchAsync("default", name, new { status = new { phase = "Running", conditions } }, Cluster.Cancel, "status");
    }

    private Task<IReadOnlyList<V1Pod>> PodsAsync() => _cluster.ListAsync<V1Pod>();

    private Task PatchAsync(object patch) => _cluster.Client.Resources<V1Job>().MergePatchAsync("default", "sum", patch, Cluster.Cancel);

    private async Task EndAllAsync(string phase)
    {
        foreach (var pod in (await PodsAsync()).Where(p => p.Status.Phase is "Running" or "Pending"))
            await EndAsync(pod, phase);
    }

    private Task EndAsync(V1Pod pod, string phase, int exitCode = 1)
    {
        var terminated = new { exitCode = phase == "Failed" ? exitCode : 0, finishedAt = _time.GetUtcNow().UtcDateTime };
        var containerStatuses = new[] { new { name = "app", state = new { terminated } } };
        var status = new
        {
            phase,
            conditions = Array.Empty<object>(),
            containerStatuses,
        };
        return _cluster.Client.Resources<V1Pod>().MergePatchAsync("default", pod.Metadata.Name, new { status }, Cluster.Cancel, "status");
    }

    private async Task<V1JobStatus> StatusAsync(Func<V1JobStatus, bool> holds)
    {
        V1JobStatus? status = null;
        try
        {
            await _cluster.UntilAsync(
                async () => (status = (await _cluster.GetAsync<V1Job>("sum")).Status) is not null && holds(status),
                "the job's status"
            );
        }
        catch (Exception e)
        {
            throw new InvalidOperationException(k8s.KubernetesJson.Serialize(status) + _cluster.Events, e);
        }
        return status!;
    }
}
