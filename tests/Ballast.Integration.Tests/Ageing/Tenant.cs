using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Yaml;
using Ballast.Integration.Tests.Applications;

namespace Ballast.Integration.Tests.Ageing;

/// <summary>The objects of <c>every-kind.yaml</c>, under a name of their own.</summary>
/// <param name="Number">From 1 to 254.</param>
internal sealed record Tenant(string Name, int Number)
{
    public IReadOnlyList<JsonObject> Objects => field ??= Read();

    private List<JsonObject> Read()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={Name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        using var authority = request.CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1));
        var text = new StringBuilder(AgeingFiles.Read("every-kind.yaml"))
            .Replace("NAME", Name)
            .Replace("NUMBER", $"{Number}")
            .Replace("IMAGE", ContainerCluster.Image)
            .Replace("STUB", Convert.ToBase64String(request.CreateSigningRequest()))
            .Replace("REQUEST", Convert.ToBase64String(Encoding.ASCII.GetBytes(request.CreateSigningRequestPem())))
            .Replace("AUTHORITY", authority.ExportCertificatePem().ReplaceLineEndings("\\n"));
        var objects = YamlBody.Parse($"{text}").Value!.AsArray().Cast<JsonObject>().ToList();
        foreach (var metadata in objects.Select(one => one["metadata"] ??= new JsonObject()))
        {
            metadata["name"] ??= Name;
            metadata["namespace"] ??= Name;
        }
        return objects;
    }
}
