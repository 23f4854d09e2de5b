using Ballast.Kubelet.Plugins;
using Ballast.Kubelet.Runtimes;
using Google.Protobuf;
using Grpc.Core;
using Wire = global::Dra.V1;

namespace Ballast.Kubelet.DynamicResources;

/// <summary>The calls to a DRA driver. Each can be repeated, and throws a <see cref="RuntimeException"/> if it fails.</summary>
/// <param name="Service">One of <see cref="Services"/>.</param>
internal sealed record DraDriver(string Name, string Socket, string Service) : IPlugin
{
    /// <summary>As drivers name them when they register; the preferred one first.</summary>
    public static readonly IReadOnlyList<string> Services = ["v1.DRAPlugin", "v1beta1.DRAPlugin"];

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(45);

    public async Task<IReadOnlyList<PreparedDevice>> PrepareAsync(PreparedClaim claim, CancellationToken cancel)
    {
        const string Method = "NodePrepareResources";
        var answer = await CallAsync(Method, claim, Wire.NodePrepareResourcesResponse.Parser, cancel);
        var result = answer.Claims.GetValueOrDefault(claim.ClaimUID);
        Check(Method, claim, result?.Error);
        return
        [
            .. result!.Devices.Select(d => new PreparedDevice(
                d.PoolName,
                d.DeviceName,
                [.. d.RequestNames],
                [.. d.CdiDeviceIds],
                d.HasShareId ? d.ShareId : null
            )),
        ];
    }

    public async Task UnprepareAsync(PreparedClaim claim, CancellationToken cancel)
    {
        const string Method = "NodeUnprepareResources";
        var answer = await CallAsync(Method, claim, Wire.NodeUnprepareResourcesResponse.Parser, cancel);
        Check(Method, claim, answer.Claims.GetValueOrDefault(claim.ClaimUID)?.Error);
    }

    /// <param name="error">Null if the driver did not answer for this claim.</param>
    private static void Check(string method, PreparedClaim claim, string? error)
    {
        if (error != "")
            throw new RuntimeException($"{method} failed for ResourceClaim {claim.ClaimName}: {error ?? "the driver skipped it"}");
    }

    private Task<T> CallAsync<T>(string name, PreparedClaim claim, MessageParser<T> parser, CancellationToken cancel)
        where T : class, IMessage<T>
    {
        var method = new Method<Wire.ClaimsRequest, T>(
            MethodType.Unary,
            "k8s.io.kubelet.pkg.apis.dra." + Service,
            name,
            Marshallers.Create(request => request.ToByteArray(), Wire.ClaimsRequest.Parser.ParseFrom),
            Marshallers.Create(answer => answer.ToByteArray(), parser.ParseFrom)
        );
        var wanted = new Wire.Claim
        {
            Namespace = claim.Namespace,
            Name = claim.ClaimName,
            Uid = claim.ClaimUID,
        };
        return PluginConnection.CallAsync(
            Socket,
            Timeout,
            (channel, options) => channel.CreateCallInvoker().AsyncUnaryCall(method, null, options, new() { Claims = { wanted } }),
            cancel
        );
    }
}
