using Ballast.ApiServer.Configuration;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Configuration;

namespace Ballast.ApiServer.Admission.Webhooks;

/// <summary>The <c>kubeConfigFile</c> of a webhook plugin. Its users are named after the hosts that get their credentials.</summary>
internal sealed class WebhookCredentials(Dictionary<string, ClientCredentials> users, string currentUser)
{
    private const int MostLabels = 127; // of a DNS name

    /// <exception cref="FormatException">The file, or one that it names, cannot be used.</exception>
    public static WebhookCredentials Read(string path, ComponentContext context)
    {
        var file = ConfigurationFile.Read(path);
        var kubeconfig = new KubeconfigDocument(file);
        var users = kubeconfig
            .Entries("user")
            .DistinctBy(user => user.Name)
            .ToDictionary(user => user.Name, user => ClientCredentials.Of(kubeconfig, user.Fields, context));
        // These files need no context, and the one that they name need not exist.
        var current = kubeconfig
            .Entries("context")
            .FirstOrDefault(entry => entry.Name == (kubeconfig.Root["current-context"].Text() ?? ""));
        var currentUser = current.Fields?["user"].Text() ?? "";
        file.Check(problems => new FormatException(problems));
        return new(users, currentUser);
    }

    /// <summary>The most specific name wins: <c>a.b.svc:443</c>, <c>*.b.svc:443</c>, the same without the default port, <c>*</c>.</summary>
    public ClientCredentials? For(Uri webhook)
    {
        var labels = webhook.Host.Split('.');
        string[] hosts =
        [
            webhook.Host,
            .. Enumerable.Range(1, labels.Length - 1).TakeLast(MostLabels).Select(i => "*." + string.Join('.', labels[i..])),
        ];
        string[] names = [.. hosts.Select(host => $"{host}:{webhook.Port}"), .. webhook.IsDefaultPort ? hosts : [], "*", currentUser];
        return Array.Find(names, users.ContainsKey) is { } name ? users[name] : null;
    }
}
