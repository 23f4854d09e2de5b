using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Configuration;
using Ballast.ApiServer.Registry;
using Ballast.ComponentBase.Caching;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Waiting;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Authentication;

/// <summary>Asks a webhook whose token it is. Answers are cached, but failures to get one are not.</summary>
internal sealed class WebhookTokenAuthenticator(
    ExternalAuthenticationOptions options,
    IReadOnlyList<string> apiAudiences,
    ComponentContext context
) : ITokenAuthenticator
{
    private readonly KubeconfigWebhook _webhook = new(
        WebhookKubeconfig.FromFlag("authentication-token-webhook-config-file", options.WebhookConfigFile, context),
        context.Time
    );
    private readonly TokenBucket _complaints = new(perSecond: 0.1, burst: 1, context.Time);

    // Two caches, so that a flood of wrong tokens does not push out the right ones.
    private readonly ExpiringCache<TokenIdentity> _accepted = new(4096, context.Time);
    private readonly ExpiringCache<string> _refused = new(1024, context.Time);

    public async ValueTask<TokenIdentity?> AuthenticateAsync(string token, IReadOnlyList<string> audiences, CancellationToken cancel)
    {
        var spec = new JsonObject { ["token"] = token, ["audiences"] = UserDocument.List(audiences) };
        var question = spec.ToJsonString();
        if (_accepted.TryGet(question, out var known))
            return known;
        if (!_refused.TryGet(question, out var error))
        {
            var status = await ReviewAsync(spec, cancel);
            if (IdentityOf(status, audiences) is { } identity)
            {
                _accepted.Set(question, identity, options.WebhookCacheTtl);
                return identity;
            }
            _refused.Set(question, error = status.Text("error"), options.WebhookCacheTtl);
        }
        return error.Length == 0 ? null : throw StatusException.Unauthorized(error);
    }

    private async Task<JsonObject> ReviewAsync(JsonObject spec, CancellationToken cancel)
    {
        try
        {
            return await _webhook.ReviewAsync($"authentication.k8s.io/{options.WebhookVersion}", "TokenReview", spec, cancel);
        }
        catch (WebhookUnavailableException failure)
        {
            if (_complaints.TryTake())
                context.Logs.CreateLogger("Authentication").LogError("The token webhook has failed: {Error}", failure.Message);
            throw StatusException.Unauthorized(failure.Message);
        }
    }

    private TokenIdentity? IdentityOf(JsonObject status, IReadOnlyList<string> wanted)
    {
        // A webhook that knows nothing of audiences vouches for this server's.
        string[] audiences = [.. wanted.Intersect(status.Count("audiences") > 0 ? status.Strings("audiences") : apiAudiences)];
        if (status.Bool("authenticated") != true || audiences.Length == 0 || status.Text("user", "username") is not { Length: > 0 } name)
            return null;
        var user = UserInfo.Authenticated(name, status.Strings("user", "groups"));
        return new(
            user with
            {
                Uid = status.Text("user", "uid"),
                Extra = UserDocument.ReadExtra(status.Object("user", "extra")),
            },
            audiences
        );
    }
}
