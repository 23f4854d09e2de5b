using Ballast.Apply.Agent;
using Ballast.Apply.Facts;
using Ballast.Testing;

namespace Ballast.Apply.Tests.Agent;

public sealed class TryPortsTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_port_is_open_while_it_is_held_and_free_afterwards()
    {
        var (marker, cancel) = (Path.Combine(_folder.Path, "listening"), TestContext.Current.CancellationToken);
        var agent = new HostAgent(new(_folder.Path), "ballast", null!, TimeProvider.System);
        HostPort[] ports = [new("127.0.0.1", TestPort.Reserve())];

        var holding = new HoldPorts(ports, marker).AnswerAsync(agent, cancel);
        await Eventually.TrueAsync(() => File.Exists(marker), "it listens");

        Assert.Equal([PortAnswer.Open], await TryAsync());
        File.Delete(marker);
        await holding;
        Assert.Equal([PortAnswer.Refused], await TryAsync());

        async Task<IReadOnlyList<PortAnswer>> TryAsync() => (IReadOnlyList<PortAnswer>)await new TryPorts(ports).AnswerAsync(agent, cancel);
    }
}
