using Ballast.Admin.Rollouts;
using Ballast.Admin.Setup;
using Ballast.Admin.Status;
using Ballast.Client;
using Ballast.ComponentBase.PodEncryption;
using Ballast.Testing.Api;
using k8s.Models;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.Admin.Tests.Rollouts;

/// <summary>The node w1 always follows. What w2 says is up to the test.</summary>
public sealed class WireGuardRolloutTests : IDisposable
{
    private readonly InMemoryApiServer _server = new();
    private readonly List<WireGuardStage> _stages = [];
    private readonly List<string> _warnings = [];
    private readonly ApiClient _api;

    public WireGuardRolloutTests() => _api = _server.CreateClient();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _api.Dispose();
        _server.Dispose();
    }

    [Theory]
    [InlineData(WireGuardStage.Off, true, "Off Accept Send Require")]
    [InlineData(WireGuardStage.Send, true, "Send Require")]
    [InlineData(WireGuardStage.Require, false, "Require Send Accept Off")]
    public async Task No_stage_is_left_out(WireGuardStage first, bool on, string stages)
    {
        await RunAsync(first, on, stage => new(stage));
        Assert.Equal(stages, string.Join(' ', _stages));
        Assert.Empty(_warnings);
    }

    [Theory]
    [InlineData("", "w2: its kube-proxy does not run, .* older than 0.12.0$")]
    [InlineData("Accept: no handshake with w1", "w2: no handshake with w1. Allow UDP port 51878")]
    [InlineData("Accept: the kernel has no module", "w2: the kernel has no module$")]
    public async Task If_one_node_cannot_take_part_no_traffic_moves(string status, string why)
    {
        var refusal = await Assert.ThrowsAsync<ClusterException>(() =>
            RunAsync(WireGuardStage.Off, on: true, _ => WireGuardStatus.Parse(status))
        );
        Assert.Matches($"stays as it was: {why}", refusal.Message);
        Assert.Equal("Off Accept Off", string.Join(' ', _stages));
    }

    [Fact]
    public async Task While_a_node_still_sends_plain_packets_they_are_accepted_and_status_says_so()
    {
        await Assert.ThrowsAsync<ClusterException>(() => RunAsync(WireGuardStage.Off, on: true, _ => new(WireGuardStage.Accept)));
        Assert.Equal(WireGuardStage.Send, _stages[^1]);
        Assert.Matches("networks.encryption is not finished", $"{Assert.Single(await UnfinishedChanges.FindAsync(_api, "", Cancel))}");
    }

    [Fact]
    public async Task A_stuck_node_is_named_and_does_not_keep_it_on()
    {
        await RunAsync(WireGuardStage.Require, on: false, _ => new(WireGuardStage.Require));
        Assert.Equal(WireGuardStage.Off, _stages[^1]);
        Assert.Matches("cut off .* w2", Assert.Single(_warnings));
    }

    private async Task RunAsync(WireGuardStage first, bool on, Func<WireGuardStage, WireGuardStatus> ofSecond)
    {
        var (nodes, time) = (_api.Resources<V1Node>(), new FakeTimeProvider());
        await ClusterObjects.EnsureKubeadmConfigurationAsync(_api, new() { WireGuard = first }, Cancel);
        foreach (var name in new[] { "w1", "w2" })
            await nodes.CreateAsync(
                new()
                {
                    Metadata = new() { Name = name },
                    Status = new() { Conditions = [new() { Type = "Ready", Status = "True" }] },
                },
                Cancel
            );
        await FollowAsync();
        var rollout = new WireGuardRollout(_api, new Substeps(_warnings.Add), time);
        var run = on ? rollout.TurnOnAsync(Cancel) : rollout.TurnOffAsync(Cancel);
        for (var isDone = false; !isDone; await Task.Delay(1, Cancel))
        {
            isDone = run.IsCompleted;
            await FollowAsync();
            time.Advance(TimeSpan.FromSeconds(0.2));
        }
        await run;

        async Task FollowAsync()
        {
            var stage = (await ClusterObjects.ConfigurationAsync(_api, Cancel)).WireGuard ?? WireGuardStage.Off;
            if (_stages is [.., var last] && last == stage)
                return;
            _stages.Add(stage);
            foreach (var (name, status) in new[] { ("w1", new(stage)), ("w2", ofSecond(stage)) })
            {
                var node = await nodes.GetAsync(null, name, Cancel);
                node.SetAnnotation(WireGuardApi.StatusAnnotation, status.Annotation);
                await nodes.UpdateAsync(node, Cancel);
            }
        }
    }
}
