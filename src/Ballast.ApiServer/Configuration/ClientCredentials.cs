using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Serving;

namespace Ballast.ApiServer.Configuration;

/// <summary>How this server proves to a webhook who it is. Both are asked again and again, so that renewed files come into use.</summary>
internal sealed record ClientCredentials(Func<X509Certificate2>? Certificate, Func<AuthenticationHeaderValue?> Authorization)
{
    /// <summary>What is wrong with the user is reported to the kubeconfig's file.</summary>
    public static ClientCredentials Of(KubeconfigDocument kubeconfig, ConfigurationField user, ComponentContext context)
    {
        foreach (var name in new[] { "exec", "auth-provider" })
            user[name].Unsupported("use a client certificate or a token");
        var tokenFile = kubeconfig.PathOf(user["tokenFile"]);
        var credential = Credential(user);
        return new(Identity(kubeconfig, user, context), () =>
            tokenFile is null ? credential : new("Bearer", File.ReadAllText(tokenFile).Trim())
        );
    }

    private static AuthenticationHeaderValue? Credential(ConfigurationField user)
    {
        if (user["token"].Text() is { } token)
            return new("Bearer", token.Trim().ReplaceLineEndings("").Replace("\0", "", StringComparison.Ordinal));
        return user["username"].Text() is { } name
            ? new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{name}:{user["password"].Text()}")))
            : null;
    }

    private static Func<X509Certificate2>? Identity(KubeconfigDocument kubeconfig, ConfigurationField user, ComponentContext context)
    {
        if (kubeconfig.ClientCertificate(user) is not { } certificate)
            return null;
        if (kubeconfig.PathOf(user["client-certificate"]) is not { } file || kubeconfig.PathOf(user["client-key"]) is not { } keyFile)
            return () => certificate;
        certificate.Dispose();
        var files = new ReloadingCertificate(file, keyFile, context.Time, context.Logs.CreateLogger("Webhook"));
        return () => files.Current;
    }
}
