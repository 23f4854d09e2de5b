using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;

namespace Ballast.ComponentBase.Revocations;

/// <summary>Revocations, immutable. A set only grows, so copies are merged without asking which is newer.</summary>
public sealed record RevocationSet
{
    public static RevocationSet Empty { get; } = new();

    /// <summary>In the order in which they were added.</summary>
    public ImmutableList<Revocation> Entries { get; private init; } = [];

    /// <summary>The same for the same entries in any order.</summary>
    public string Digest => $"{Hash:x32}";

    private UInt128 Hash { get; init; }

    private ImmutableHashSet<string> Ids { get; init; } = [];

    private ImmutableDictionary<string, DateTimeOffset> ValidBefore { get; init; } = [];

    public bool Contains(string id) => Ids.Contains(id);

    public bool Covers(ClientCertificate certificate) =>
        Ids.Contains(certificate.Id) || certificate.NotBefore < ValidBeforeOf(certificate.User);

    /// <summary>The user's certificates that start earlier are revoked.</summary>
    public DateTimeOffset ValidBeforeOf(string user) => ValidBefore.GetValueOrDefault(user, DateTimeOffset.MinValue);

    /// <returns>This one, if none of them is new.</returns>
    public RevocationSet With(IEnumerable<Revocation> entries) => entries.Aggregate(this, (set, entry) => set.With(entry));

    /// <summary>The certificates that it covers, and all that were issued through one of them, however many steps away.</summary>
    public IReadOnlyList<ClientCertificate> Reaches(IReadOnlyCollection<ClientCertificate> known)
    {
        var children = known.SelectMany(child => child.Parents, (child, parent) => (child, parent)).ToLookup(p => p.parent, p => p.child);
        var reached = known.Where(certificate => Covers(certificate) || certificate.Parents.Any(Contains)).ToList();
        var ids = reached.Select(certificate => certificate.Id).ToHashSet();
        for (var i = 0; i < reached.Count; i++)
            reached.AddRange(children[reached[i].Id].Where(child => ids.Add(child.Id)));
        return reached;
    }

    private RevocationSet With(Revocation entry) =>
        Contains(entry.Id)
            ? this
            : new()
            {
                Entries = Entries.Add(entry),
                Hash = Hash ^ BitConverter.ToUInt128(SHA256.HashData(Encoding.UTF8.GetBytes(entry.Id))),
                Ids = Ids.Add(entry.Id),
                ValidBefore =
                    entry.ValidBefore is { } limit && limit > ValidBefore.GetValueOrDefault(entry.User)
                        ? ValidBefore.SetItem(entry.User, limit)
                        : ValidBefore,
            };
}
