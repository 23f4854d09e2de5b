using Ballast.Admin.Hosts;
using Ballast.Admin.Pki;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.ServiceAccounts;

namespace Ballast.Admin.Certificates.Rotation;

/// <summary>A host's <c>sa.pub</c> and <c>sa.key</c> in a rotation.</summary>
internal static class ServiceAccountKeyFiles
{
    /// <summary>The public keys change before the private one does, and again after it: issued tokens are always accepted.</summary>
    /// <param name="replacesTokens">Whether the controller manager is to replace the old keys' tokens in Secrets from now on.</param>
    public static void Distribute(HostPaths host, string publicKey, Func<string> privateKey, RotationStage stage, bool replacesTokens)
    {
        var accepted = File.ReadAllText(host.Pki("sa.pub"));
        Accept(RotationStage.AcceptBoth);
        if (stage == RotationStage.AcceptBoth)
            return;
        var old = replacesTokens ? PemText.Blocks(accepted, "KEY").Select(IdOf) : [];
        var replaced = TokenKey.ReplacedBy(File.ReadAllText(host.Pki("sa.key"))).Concat(old).Except([IdOf(publicKey)]);
        AtomicFile.Write(host.Pki("sa.key"), TokenKey.Replacing(PemText.Blocks(privateKey(), "KEY")[0], replaced), AtomicFile.Secret);
        Accept(stage);

        void Accept(RotationStage asIn) =>
            AtomicFile.Write(host.Pki("sa.pub"), NewAuthorities.Bundle(accepted, publicKey, asIn), AtomicFile.Public);
    }

    public static string IdOf(string pem)
    {
        using var key = KeyAlgorithms.FromPem(pem);
        return TokenKey.IdOf(key);
    }
}
