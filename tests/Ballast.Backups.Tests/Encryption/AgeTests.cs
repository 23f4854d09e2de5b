using System.Security.Cryptography;
using Ballast.Backups.Encryption;
using Ballast.ComponentBase.Processes;

namespace Ballast.Backups.Tests.Encryption;

public sealed class AgeTests : IDisposable
{
    private static readonly byte[] Passphrase = [.. "secret"u8];

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(0)]
    [InlineData(65_536)]
    [InlineData(131_073)]
    public async Task The_real_age_reads_what_this_writes_and_the_other_way_round(int length)
    {
        var plain = RandomNumberGenerator.GetBytes(length);
        await File.WriteAllBytesAsync(Path.Combine(_folder.Path, "ours"), Encrypt(plain), Cancel);
        // It takes a passphrase only from a terminal.
        const string Script = """
            echo secret | script -qec 'age --decrypt ours >plain' /dev/null
            printf 'secret\nsecret\n' | script -qec 'age --passphrase -o theirs plain' /dev/null
            """;
        var ran = await new ProcessSpec("sh", "-ec", Script) { WorkingDirectory = _folder.Path }.RunAsync(Cancel);

        Assert.True(ran.ExitCode == 0, ran.Output + ran.Error);
        Assert.Equal(plain, await File.ReadAllBytesAsync(Path.Combine(_folder.Path, "plain"), Cancel));
        Assert.Equal(plain, Decrypt(await File.ReadAllBytesAsync(Path.Combine(_folder.Path, "theirs"), Cancel)));
    }

    [Fact]
    public void A_file_that_is_cut_anywhere_or_made_longer_is_refused()
    {
        var file = Encrypt(new byte[65_536 + 10]);
        // Among them the end of the first chunk, where all that is left is authentic.
        foreach (var length in Enumerable.Range(0, 200).Concat(Enumerable.Range(file.Length - 50, 50)))
            Assert.Throws<InvalidDataException>(() => Decrypt(file[..length]));
        Assert.Throws<InvalidDataException>(() => Decrypt([.. file, 0]));
    }

    [Fact]
    public void Another_passphrase_is_told_from_damage()
    {
        var file = Encrypt([1, 2, 3]);
        Assert.False(Age.TryDecrypt([.. "other"u8], new MemoryStream(file), Stream.Null, Cancel));
        file[^18] ^= 1;
        Assert.Throws<InvalidDataException>(() => Decrypt(file));
    }

    [Fact]
    public void The_cipher_for_FIPS_mode_is_the_same()
    {
        var (key, nonce, plain) = (RandomNumberGenerator.GetBytes(32), new byte[12], RandomNumberGenerator.GetBytes(1000));
        using ChunkCipher usual = new(key),
            managed = new(key, prefersOpenSsl: false);
        var (expected, actual, opened) = (new byte[1016], new byte[1016], new byte[1000]);
        usual.Encrypt(nonce, plain, expected);
        managed.Encrypt(nonce, plain, actual);

        Assert.Equal(expected, actual);
        Assert.True(managed.TryDecrypt(nonce, expected, opened));
        Assert.Equal(plain, opened);
        Assert.False(managed.TryDecrypt(nonce, new byte[1016], opened));
    }

    public void Dispose() => _folder.Dispose();

    private static byte[] Encrypt(byte[] plain)
    {
        using var file = new MemoryStream();
        Age.Encrypt(Passphrase, new MemoryStream(plain), file, Cancel);
        return file.ToArray();
    }

    private static byte[] Decrypt(byte[] file)
    {
        using var plain = new MemoryStream();
        Assert.True(Age.TryDecrypt(Passphrase, new MemoryStream(file), plain, Cancel));
        return plain.ToArray();
    }
}
