using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization;
using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.ApiMachinery.Serialization;
using Ballast.Apply.Maintenance;
using Ballast.Client;
using Ballast.ComponentBase.Processes;
using Ballast.Drills.Targets;

namespace Ballast.Apply.Faults;

/// <summary>The half of <c>drill -f</c> that runs on each machine.</summary>
/// <param name="program">Full path of the ballast executable.</param>
public sealed class MachineFaults(string program, DrillImage image, TimeProvider time)
{
    private static readonly JsonCodec Json = new(
        new(JsonSerializerDefaults.Web)
        {
            Converters = { new JsonStringEnumConverter<FaultAction>(), new JsonStringEnumConverter<ComponentSignal>() },
        }
    );

    private readonly HostPaths _paths = new("/");

    private HostProcesses Processes => new(_paths);

    /// <param name="request">As <see cref="Arguments"/> wrote it.</param>
    /// <returns>The answer, as JSON.</returns>
    /// <exception cref="ClusterException">The request cannot be read, or this machine cannot do it.</exception>
    public async Task<string> RunAsync(string request, CancellationToken cancel)
    {
        var asked = Read(request);
        if (!SystemdUnit.IsUsedOn(_paths))
            throw new ClusterException("this machine has no systemd, which would undo a fault if the drill were lost");
        return Json.Serialize(await AnswerAsync(asked, cancel));
    }

    internal static string[] Arguments(FaultRequest request) => ["drill", "inject", Json.Serialize(request)];

    private static FaultRequest Read(string request)
    {
        try
        {
            return Json.Deserialize<FaultRequest>(request) ?? throw new JsonException("it is null");
        }
        catch (JsonException wrong)
        {
            throw new ClusterException($"the request is not one of this build's drill: {wrong.Message}", 2);
        }
    }

    private async Task<FaultAnswer> AnswerAsync(FaultRequest request, CancellationToken cancel)
    {
        switch (request.Action)
        {
            case FaultAction.Begin when FaultDeadline.IsRunning:
                return new(false);
            case FaultAction.ListProcesses:
                return new(true) { Processes = [.. Processes.List().Where(p => p.Component == request.Component).Select(p => p.Id)] };
            case FaultAction.MeasureUsage:
                return new(true) { Usage = await HostUsage.ReadAsync(_paths, cancel) };
            case FaultAction.LoadImage:
                return new(await image.LoadAsync([_paths], "", cancel) is not null);
            case FaultAction.End:
                FaultDeadline.CallOff();
                return new(true);
            case FaultAction.Heal:
                Heal();
                return new(true);
            case FaultAction.Undo:
                Heal();
                await DeleteWebhookAsync(cancel);
                return new(true);
            default:
                FaultDeadline.Renew([program, .. Arguments(new(FaultAction.Undo))]);
                return new(await InjectAsync(request));
        }
    }

    /// <summary>Not to be cancelled: the connection may be the first thing that a fault breaks.</summary>
    private async Task<bool> InjectAsync(FaultRequest request)
    {
        switch (request.Action)
        {
            case FaultAction.Signal:
                return Processes.Signal(request.Component ?? "", request.Signal);
            case FaultAction.Freeze:
                Processes.Pause();
                break;
            case FaultAction.PowerOff:
                // Nobody could switch it on again, so the machine only looks dead.
                FaultyLink.Apply(FaultyLink.NoRules with { DropsAll = true });
                Systemctl.MustRun(["stop", "--no-block", .. SystemdUnit.Installed]);
                await Processes.KillAsync(time, CancellationToken.None);
                SystemdUnit.StopAll();
                break;
            case FaultAction.Reboot:
                if (BootId.Reboot.Run().Failure is { } failure)
                    throw new ClusterException($"it cannot be rebooted: {failure}");
                break;
            case FaultAction.Impair:
                if (request.KilobitsPerSecond > 0)
                    FaultyLink.Throttle(IPAddress.Parse(request.Address!), request.KilobitsPerSecond);
                FaultyLink.Apply(
                    FaultyLink.NoRules with
                    {
                        Peers = [.. request.Peers.Select(IPAddress.Parse)],
                        LostPerMille = request.LostPerMille,
                    }
                );
                break;
        }
        return true;
    }

    private void Heal()
    {
        FaultyLink.Heal();
        Processes.Resume();
        Systemctl.MustRun(["start", .. SystemdUnit.Installed]);
    }

    /// <summary>The one fault that is in the API, and on no machine.</summary>
    private async Task DeleteWebhookAsync(CancellationToken cancel)
    {
        if (!HostIdentity.IsControlPlane(_paths))
            return;
        using var api = ClientFactory.Create(_paths.Kubeconfig("admin.conf"), "ballast");
        await DrillWebhooks.DeleteAsync(api, cancel);
    }
}
