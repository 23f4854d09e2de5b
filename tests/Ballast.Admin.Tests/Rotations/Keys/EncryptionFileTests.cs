using System.Text.RegularExpressions;
using Ballast.Admin.Hosts;
using Ballast.Admin.Rotations.Keys;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Tests.Rotations.Keys;

public sealed class EncryptionFileTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private HostPaths Host => new(_folder.Path);

    private string Order =>
        string.Join(' ', Regex.Matches(File.ReadAllText(Host.Pki("encryption.yaml")), @"identity|secretbox|aescbc|key-\d"));

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void A_key_reads_before_it_writes_and_is_never_taken_out()
    {
        Assert.Equal("identity secretbox key-1", Save("key-1", writes: false));
        Assert.False(EncryptionFile.EncryptsSecrets(Host));
        Assert.Equal("secretbox key-1 identity", Save("key-1", writes: true));
        Assert.True(EncryptionFile.EncryptsSecrets(Host));
        // As on a host that has joined with the files of one that was further.
        Assert.Equal("secretbox key-1 identity", Save("key-1", writes: false));
        Assert.Equal("secretbox key-2 secretbox key-1 identity", Save("key-2", writes: true));
    }

    [Fact]
    public void The_operators_cipher_stays()
    {
        Write("resources: [{resources: [secrets], providers: [{aescbc: {keys: [{name: key-1, secret: AAAA}]}}]}]");
        Assert.Equal("aescbc key-2 aescbc key-1", Save("key-2", writes: true));
    }

    [Theory]
    [InlineData("resources: [{resources: [secrets], providers: [{kms: {name: vault}}]}]", "KMS plugin")]
    [InlineData("resources: [{resources: [secrets, configmaps], providers: [{identity: {}}]}]", "no entry for secrets alone")]
    [InlineData("resources: [", "encryption.yaml")]
    public void A_file_that_needs_its_author_is_refused(string text, string why)
    {
        Write(text);
        Assert.Contains(why, Assert.Throws<ClusterException>(() => Save("key-2", writes: false)).Message, StringComparison.Ordinal);
    }

    private void Write(string text) => AtomicFile.Write(Host.Pki("encryption.yaml"), text, AtomicFile.Secret);

    private string Save(string name, bool writes)
    {
        new EncryptionFile(Host).Save(name, "AAAA", writes);
        return Order;
    }
}
