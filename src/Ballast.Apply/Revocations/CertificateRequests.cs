using Ballast.Admin;
using Ballast.Admin.Certificates;
using Ballast.Admin.Hosts;
using Ballast.Admin.Setup;
using Ballast.Apply.Agent;
using Ballast.Client;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Revocations;
using k8s.Models;

namespace Ballast.Apply.Revocations;

/// <summary>What a host's files say.</summary>
/// <param name="Authorities">The root of the host that has the CA's key for it.</param>
internal sealed record ListHeldCertificates(string Host, string Authorities) : Request<CertificateInventory>
{
    internal override bool WaitsForOthers => false;

    protected override async Task<CertificateInventory> RunAsync(HostAgent agent, CancellationToken cancel) =>
        new(agent.Time.GetUtcNow(), await File.ReadAllTextAsync(new HostPaths(Authorities).Pki("ca.crt"), cancel))
        {
            Held = [.. HeldCertificate.On(Host, agent.Paths, new(Authorities))],
            Replaced = RenewCertificates.NotYetRevoked(agent),
            Revocations = AddRevocations.FolderOf(agent).Read().Entries,
        };
}

/// <summary>What the API says, from its cache.</summary>
internal sealed record ListRecordedCertificates : Request<CertificateInventory>
{
    internal override bool WaitsForOthers => false;

    /// <returns>Null if the server has no revocation.</returns>
    public static Task<ClientCertificate[]?> FindAsync(ApiClient api, CancellationToken cancel) =>
        api.FindAsync<ClientCertificate[]>(RevocationApi.Certificates[1..], cancel);

    protected override async Task<CertificateInventory> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        using var api = agent.Api();
        var recorded = await FindAsync(api, cancel);
        var nodes = await api.Resources<V1Node>().ListCachedAsync(ListScope.All, cancel);
        return new(default, "")
        {
            Recorded = recorded ?? throw new Admin.ClusterException("the API server is too old to revoke certificates, or is upstream's"),
            // A host that has just come back lacks the newest.
            Revocations = await api.FindAsync<Revocation[]>(RevocationApi.Revocations[1..], cancel) ?? [],
            Nodes = [.. nodes.Select(node => node.Name())],
            ControlPlanes = [.. nodes.Where(node => node.IsControlPlane).Select(node => node.Name())],
        };
    }
}

/// <summary>Notes the old ones first. After an interruption, the file that the operator has named holds another certificate.</summary>
internal sealed record RenewCertificates(HeldCertificate[] Old, string Authorities) : Request<IReadOnlyList<string>>
{
    internal override bool WaitsForOthers => false;

    public static IReadOnlyList<ClientCertificate> NotYetRevoked(HostAgent agent)
    {
        var revoked = AddRevocations.FolderOf(agent).Read();
        var noted = File.Exists(NoteOf(agent))
            ? RevocationApi.Json.Deserialize<ClientCertificate[]>(File.ReadAllText(NoteOf(agent)))
            : null;
        return [.. noted?.Where(certificate => !revoked.Covers(certificate)) ?? []];
    }

    protected override Task<IReadOnlyList<string>> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        AtomicFile.Write(
            NoteOf(agent),
            RevocationApi.Write(NotYetRevoked(agent).Concat(Old.Select(held => held.Certificate))),
            AtomicFile.Public
        );
        var kinds = HostCertificate.All.Where(kind => Old.Any(held => held.Name == kind.Name));
        var renewal = new CertificateRenewal(agent.Paths, new(Authorities), agent.Time) { StartsNow = true };
        return renewal.RenewAsync(kinds, onlyDue: false, cancel);
    }

    private static string NoteOf(HostAgent agent) => Path.Combine(AddRevocations.FolderOf(agent).Path, "replaced");
}

/// <summary>Writes to the host's disk. Its API server passes that on, now or when it runs again.</summary>
internal sealed record AddRevocations(IReadOnlyList<Revocation> Entries) : Request<bool>
{
    internal override bool WaitsForOthers => false;

    public static RevocationFolder FolderOf(HostAgent agent) => new(agent.Paths.Pki("ca.crt"), agent.Steps.Warn);

    /// <summary>For a node that leaves. With an external CA it keeps them, because it may have to join again with the same one.</summary>
    public static async Task OfNodeAsync(HostAgent agent, ApiClient api, string node, CancellationToken cancel)
    {
        if (!File.Exists(agent.Paths.Pki("ca.key")) || await ListRecordedCertificates.FindAsync(api, cancel) is not { } recorded)
            return;
        var user = HostFiles.NodeUser(node).CommonName;
        var now = agent.Time.GetUtcNow();
        // No later than the newest certificate, so that a clock that is ahead does not bar the name.
        var older = Revocation.OfOlder(user, now);
        older = older with { ValidBefore = new[] { older.ValidBefore, recorded.Max(one => (DateTimeOffset?)one.NotBefore) }.Min() };
        FolderOf(agent).Add([older, .. recorded.Where(one => one.User == user).Select(one => Revocation.Of(one, now))]);
    }

    protected override Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        FolderOf(agent).Add(Entries);
        return Task.FromResult(true);
    }
}
