using Ballast.ComponentBase.Bgp;

namespace Ballast.ComponentBase.Tests.Bgp;

public sealed class BirdControlTests
{
    [Fact]
    public void Each_BGP_protocol_is_a_session_with_its_last_error()
    {
        const string Table = """
            BIRD 2.0.12 ready.
            Name       Proto      Table      State  Since         Info
            own_backup Direct     ---        up     06:20:01.113
            10.0.1.1   BGP        ---        up     2026-12-30    Established
            2001:db8:0:1::1 BGP        ---        start  06:20:01.113  Active        Socket: Connection refused
            10.0.3.1   BGP        ---        down   06:20:01.113
            """;

        Assert.Equal(
            [
                ("10.0.1.1", "Established", true),
                ("2001:db8:0:1::1", "Active Socket: Connection refused", false),
                ("10.0.3.1", "Idle", false),
            ],
            BirdControl.SessionsIn(Table).Select(session => (session.Peer, session.State, session.IsEstablished))
        );
    }
}
