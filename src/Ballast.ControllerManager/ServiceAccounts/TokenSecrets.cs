using Ballast.Client;
using k8s.Models;

namespace Ballast.ControllerManager.ServiceAccounts;

/// <summary>Secrets that hold a token of a ServiceAccount: it never expires, and is good until the Secret is deleted.</summary>
internal static class TokenSecrets
{
    public const string AccountName = "kubernetes.io/service-account.name";
    public const string AccountUid = "kubernetes.io/service-account.uid";

    public static readonly ListScope Scope = new(FieldSelector: "type=kubernetes.io/service-account-token");

    extension(V1Secret secret)
    {
        /// <summary>The account that it names; empty for none.</summary>
        public string Account => Annotation(secret, AccountName);

        /// <summary>True if the token is this very account's, and not that of an earlier one of its name.</summary>
        public bool IsOf(V1ServiceAccount account) =>
            secret.Account == account.Metadata.Name
            && Annotation(secret, AccountUid) is var uid
            && (uid.Length == 0 || uid == account.Metadata.Uid);
    }

    private static string Annotation(V1Secret secret, string name) =>
        secret.Metadata.Annotations is { } all && all.TryGetValue(name, out var value) ? value : "";
}
