using Ballast.Kubelet.Nodes;
using k8s.Models;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.Kubelet.Tests.Nodes;

/// <summary>Kubelets share one Lease, second by second, as their loops would.</summary>
public sealed class NodeClaimTests
{
    private readonly FakeTimeProvider _time = new();
    private V1Lease? _lease;

    [Theory]
    [InlineData("10.0.0.22", false)]
    [InlineData("10.0.0.21", true)] // Behind another router.
    public void A_clone_gives_up_and_its_original_stays(string address, bool hasStartedPods)
    {
        var original = Start("10.0.0.21", "first");
        Run(100, original);

        var clone = Start(address, "second");
        Run(100, original, clone);

        Assert.Equal((false, true), (original.HasGivenUp, clone.HasGivenUp));
        Assert.Equal(hasStartedPods, clone.Claim.Settled.IsCompleted);
    }

    [Theory]
    [InlineData("10.0.0.21", "second", 1)] // rebooted
    [InlineData("10.0.0.22", "first", 1)] // got another address
    [InlineData("10.0.0.22", "second", 41)] // both
    public void A_machine_that_has_rebooted_or_moved_goes_on(string address, string boot, int seconds)
    {
        Run(100, Start("10.0.0.21", "first"));

        var again = Start(address, boot);
        Run(seconds, again);
        Assert.True(again.Claim.Settled.IsCompleted);

        Run(200, again);
        Assert.False(again.HasGivenUp);
    }

    [Fact]
    public void A_machine_that_comes_back_after_its_copy_has_taken_over_is_the_newcomer()
    {
        var original = Start("10.0.0.21", "first");
        Run(100, original);
        var copy = Start("10.0.0.22", "second");
        Run(200, copy);

        Run(100, original, copy);

        Assert.Equal((true, false), (original.HasGivenUp, copy.HasGivenUp));
    }

    [Fact]
    public void An_outage_of_the_API_is_no_sign_that_the_original_is_gone()
    {
        var original = Start("10.0.0.21", "first");
        Run(100, original);
        var clone = Start("10.0.0.22", "second");
        Run(1, clone);

        Run(300);
        Run(5, clone);
        Run(20, original, clone);

        Assert.Equal((false, true), (original.HasGivenUp, clone.HasGivenUp));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(600)]
    public void A_restored_Lease_of_its_former_address_is_no_clone(int outage)
    {
        Run(100, Start("10.0.0.21", "first"));
        var backup = _lease;
        var moved = Start("10.0.0.22", "second");
        Run(200, moved);

        Run(outage);
        _lease = backup;
        Run(60, moved);

        Assert.False(moved.HasGivenUp);
        Assert.Equal(moved.Claim.Signature, _lease.GetAnnotation(NodeClaim.Annotation));
    }

    private Machine Start(string address, string boot) => new(new("w1", address, boot, TimeSpan.FromSeconds(40), _time));

    /// <param name="machines">Those that reach the API meanwhile.</param>
    private void Run(int seconds, params Machine[] machines)
    {
        for (var i = 0; i < seconds; i++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            foreach (var machine in machines.Where(machine => !machine.HasGivenUp && machine.Next <= _time.GetUtcNow()))
                Renew(machine);
        }
    }

    private void Renew(Machine machine)
    {
        try
        {
            if (!machine.Claim.MayRenew(_lease))
                return;
        }
        catch (DuplicateNodeException)
        {
            machine.HasGivenUp = true;
            return;
        }
        _lease = new()
        {
            Metadata = new(),
            Spec = new() { RenewTime = _time.GetUtcNow().UtcDateTime },
        };
        _lease.SetAnnotation(NodeClaim.Annotation, machine.Claim.Signature);
        machine.Claim.NoteRenewal();
        machine.Next = _time.GetUtcNow().AddSeconds(10);
    }

    private sealed record Machine(NodeClaim Claim)
    {
        public DateTimeOffset Next { get; set; }

        public bool HasGivenUp { get; set; }
    }
}
