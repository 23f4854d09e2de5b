using System.CommandLine;
using System.Net;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Http;
using Ballast.ComponentBase.VirtualAddresses;
using Ballast.ComponentBase.VirtualAddresses.Elections;
using Ballast.ComponentBase.Waiting;
using Microsoft.Extensions.Logging;

namespace Ballast.LoadBalancer.VirtualAddresses;

/// <summary><c>ballast lb vip</c>.</summary>
public static class VirtualAddressCommand
{
    /// <summary>How long the address stays after SIGTERM, for a balancer that is being stopped too and sends its clients away.</summary>
    private static readonly TimeSpan UntilDeparted = TimeSpan.FromSeconds(3);

    /// <summary>Only ends a request, so that the next can begin. <see cref="LocalBalancerProbe"/> decides when a balancer hangs.</summary>
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromMilliseconds(ElectionClock.Timeout);

    public static Command Create() =>
        ComponentCommand.Create(
            "vip",
            "Hold a virtual address on one of several load balancers, without keepalived: run it beside each.",
            flags =>
            {
                var vip = flags.String("vip", "", "The address that clients use, with its prefix: 192.0.2.10/24, or 2001:db8::10/64.");
                var link = flags.String("interface", "", "The interface to add it to.");
                var status = flags.String(
                    "load-balancer-status",
                    "127.0.0.1:8404",
                    "ADDRESS:PORT where the load balancer on this host serves its status: only one that reaches an API server holds the "
                        + "address while there is one."
                );
                var gracePeriod = VipGracePeriod.Declare(flags);
                var kubeconfig = flags.String("kubeconfig", "", "Accepted for compatibility: holding the address needs no credentials.");
                return async (context, cancel) =>
                {
                    if (kubeconfig.IsSet)
                        context.Logs.CreateLogger("vip").LogWarning("--kubeconfig has no effect: holding the address needs no credentials");
                    var address = VirtualAddress.Parse(vip.Value, link.Value);
                    if (!IPEndPoint.TryParse(status.Value, out var beside) || beside.Port == 0)
                        throw new UsageException($"--load-balancer-status={status.Value} is not ADDRESS:PORT, like 127.0.0.1:8404", 2);
                    using var http = new HttpTransport().CreateClient(StatusTimeout);
                    var balancer = new LocalBalancerProbe(http, new($"http://{beside}/readyz"), context.Time);
                    var elector = new AddressElector(context.Time, context.Logs.CreateLogger<AddressElector>())
                    {
                        GracePeriod = gracePeriod(),
                    };
                    ProtectOwnAddresses(address, context.Logs.CreateLogger("vip"));
                    await HoldAsync(address, elector, balancer, context.Time, cancel);
                    return 0;
                };
            }
        );

    /// <summary>If the host gets its own address later than the virtual one, Linux would remove it together with that.</summary>
    private static void ProtectOwnAddresses(VirtualAddress vip, ILogger log)
    {
        var setting = $"/proc/sys/net/ipv4/conf/{Path.GetFileName(vip.Interface)}/promote_secondaries";
        try
        {
            if (vip is { IsIPv6: false, StandsAlone: false } && File.Exists(setting) && File.ReadAllText(setting).Trim() == "0")
                File.WriteAllText(setting, "1");
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            log.LogWarning("Set {Setting} to 1, or a handover may remove this host's own address: {Reason}", setting, refused.Message);
        }
    }

    private static async Task HoldAsync(
        VirtualAddress vip,
        AddressElector elector,
        LocalBalancerProbe balancer,
        TimeProvider time,
        CancellationToken cancel
    )
    {
        using var leave = new CancellationTokenSource();
        var candidacy = new Candidacy(() => balancer.IsReady() ? Fitness.Fit : Fitness.Unfit) { IsPrompt = balancer.IsPrompt };
        var holding = elector.RunAsync(vip, candidacy, leave.Token);
        await holding.WaitAsync(cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await new Poll(TimeSpan.FromMilliseconds(50), UntilDeparted, time).UntilAsync(
            () => holding.IsCompleted || !elector.Holds(vip.Address) || !balancer.CanDepart,
            CancellationToken.None
        );
        await leave.CancelAsync();
        await holding;
    }
}
