using Ballast.ComponentBase.VirtualAddresses;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.ComponentBase.Tests.VirtualAddresses;

public sealed class UplinkCheckTests
{
    /// <param name="seconds">Which pings the router answers in each: all, small ones, or none.</param>
    [Theory]
    [InlineData("assss", true)]
    [InlineData("sssasss", false)]
    [InlineData("annnnnnn", false)]
    [InlineData("ssssaaa", true)]
    [InlineData("ssssaaaa", false)]
    public void Only_a_lasting_loss_of_large_packets_counts(string seconds, bool loses)
    {
        var (time, answered, rounds) = (new FakeTimeProvider(), 'a', 0);
        var check = new UplinkCheck(PingAsync, time);
        foreach (var second in seconds)
        {
            answered = second;
            for (var address = 0; address < 10; address++)
                check.LosesLargePackets();
            time.Advance(TimeSpan.FromSeconds(1));
        }
        Assert.Equal((seconds.Length, loses), (rounds, check.LosesLargePackets()));

        Task<bool> PingAsync(bool isFull)
        {
            rounds += isFull ? 1 : 0;
            return Task.FromResult(answered == 'a' || (answered == 's' && !isFull));
        }
    }
}
