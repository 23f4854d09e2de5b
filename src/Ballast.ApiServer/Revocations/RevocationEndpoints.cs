using System.Net;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Handlers;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Ballast.ComponentBase.Revocations;
using Microsoft.AspNetCore.Http;

namespace Ballast.ApiServer.Revocations;

/// <summary>
/// Serves <see cref="RevocationApi"/> from memory, so also without a quorum. No client can revoke another's certificate here: whoever had
/// an administrator's could lock everybody else out, for good.
/// </summary>
/// <param name="caKeyFile">Without it the CA is external, and a host that joins again may bring the same certificate.</param>
internal sealed class RevocationEndpoints(CertificateLedger ledger, IResourceCatalog catalog, string caKeyFile, TimeProvider time)
{
    private static readonly TimeSpan StreamLifetime = TimeSpan.FromMinutes(30);

    public Task ServeCertificatesAsync(ApiRequest request) =>
        request.Info.Verb != "get" ? throw StatusException.MethodNotAllowed()
        : ledger.NotReadyBecause is { } reason ? throw StatusException.ServiceUnavailable(reason, retryAfterSeconds: 1)
        : SendAsync(request, RevocationApi.Write(ledger.Certificates));

    public Task ServeRevocationsAsync(ApiRequest request) =>
        request.Info switch
        {
            { Verb: "get", FollowsRevocations: true } => FollowAsync(request),
            { Verb: "get" } => SendAsync(
                request,
                RevocationApi.WriteSince(ledger.Revocations.Reload(), request.Http.Request.Query[RevocationApi.Since])
            ),
            { Verb: "post" } => LeaveAsync(request),
            _ => throw StatusException.MethodNotAllowed(),
        };

    private async Task FollowAsync(ApiRequest request)
    {
        using var deadline = new CancellationTokenSource(StreamLifetime * (1 + Random.Shared.NextDouble()), time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(request.Cancel, request.Draining, deadline.Token);
        var set = ledger.Revocations.Current;
        var sent = request.Http.Request.Query[RevocationApi.Follow] == set.Digest ? set.Entries.Count : 0;
        Answer.Begin(request, StatusCodes.Status200OK, MediaTypes.Json);
        await request.Http.Response.BodyWriter.FlushAsync(request.Cancel);
        for (; !end.IsCancellationRequested; (sent, set) = (set.Entries.Count, ledger.Revocations.Current))
        {
            if (set.Entries.Count > sent)
                await request.Http.Response.WriteAsync(
                    RevocationApi.Write(set.Entries.GetRange(sent, set.Entries.Count - sent)),
                    end.Token
                );
            await ledger.Revocations.GrownBeyond(set).WaitAsync(end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>A worker that is reset gives up the certificate that it asks with. The clone of a machine has the same one.</summary>
    private async Task LeaveAsync(ApiRequest request)
    {
        if (request is not { NodeName: { Length: > 0 } name, User.Certificate: { } own } || own.User != request.User.Name)
            throw Refusal("only root on a control plane can revoke, with \"ballast certs revoke\"");
        var node = (
            await catalog.Find(new GroupResource("", "nodes"))!.Objects.GetAsync(name, ReadConsistency.Linearizable, request.Cancel)
        )?.ToDocument();
        var caller = request.Http.Connection.RemoteIpAddress!.MapToIPv6();
        if (node?.Node("metadata", "labels", "node-role.kubernetes.io/control-plane") is not null)
            throw Refusal($"{name} is a control plane");
        if (
            node?.Objects("status", "addresses")
                .Any(one => IPAddress.TryParse(one.Text("address"), out var ip) && ip.MapToIPv6().Equals(caller)) == false
        )
            throw Refusal($"the request does not come from an address of the node {name}");
        if (!File.Exists(caKeyFile))
            throw Refusal("the CA is external");
        await ledger.RevokeAsync(own, request.Cancel);
        await Answer.TextAsync(request, StatusCodes.Status200OK, "ok");
    }

    private static StatusException Refusal(string why) => StatusException.Denied(StatusCodes.Status403Forbidden, "Forbidden", why, null);

    private static Task SendAsync(ApiRequest request, string json) =>
        Answer.BytesAsync(request, StatusCodes.Status200OK, MediaTypes.Json, System.Text.Encoding.UTF8.GetBytes(json));
}
