using System.Diagnostics;
using System.Text;
using Cluster.Fuzzing;
using Cluster.Fuzzing.BackupTargets;

namespace Cluster.Backup.Tests;

public sealed class AgeTests
{
    private const int Chunk = AgeFile.ChunkSize;

    private static readonly int[] Sizes = [0, 1, Chunk - 1, Chunk, Chunk + 1, 3 * Chunk, (3 * Chunk) + 77];
    private static readonly AgeKey Key = AgeTarget.Key;

    [ProgramFact("age", "age-keygen")]
    public async Task The_program_age_and_we_read_each_others_keys_and_files()
    {
        var keyFile = Path.GetTempFileName();
        try
        {
            var key = AgeKey.ParseFile(await RunAsync([], "age-keygen"))[0];
            await File.WriteAllTextAsync(keyFile, key.ToFileText(DateTimeOffset.UnixEpoch));
            Assert.Equal(key.Recipient + "\n", Encoding.ASCII.GetString(await RunAsync([], "age-keygen", "-y", keyFile)));
            foreach (var plain in Sizes.Append(257 * Chunk).Select(CreateContent))
            {
                var decryptedByAge = await RunAsync(AgeFile.Encrypt(key, plain), "age", "-d", "-i", keyFile);
                var decryptedByUs = AgeFile.Decrypt(key, await RunAsync(plain, "age", "-r", key.Recipient));
                Assert.NotNull(decryptedByUs);
                Assert.True(plain.SequenceEqual(decryptedByAge) && plain.SequenceEqual(decryptedByUs), $"{plain.Length} bytes differ");
            }
        }
        finally
        {
            File.Delete(keyFile);
        }
    }

    [Fact]
    public void Any_range_is_read_from_its_chunks_alone()
    {
        var random = new Random(1);
        foreach (var plain in Sizes.Select(CreateContent))
        {
            var file = AgeFile.Encrypt(Key, plain);
            Assert.Equal(plain.Length, AgeFile.GetPlainSize(file.Length));
            for (var round = 0; round < 100; round++)
            {
                var offset = ChooseSize();
                var range = new byte[ChooseSize()];
                var (start, count) = AgeFile.Locate(offset, range.Length);
                var (length, isDamaged) = AgeFile.Open(Key, file)!.Read(offset, Cut(file, (int)start, count), range);
                Assert.False(isDamaged);
                Assert.True(Cut(plain, offset, range.Length).SequenceEqual(range.AsSpan(0, length)), $"{range.Length} bytes at {offset}");
            }
        }

        int ChooseSize() => random.Next(2) == 0 ? Sizes[random.Next(Sizes.Length)] : random.Next(2 * Chunk);

        static Span<byte> Cut(byte[] all, int start, int count) =>
            all.AsSpan(Math.Min(start, all.Length)..Math.Min(start + count, all.Length));
    }

    [Fact]
    public void A_damaged_chunk_leaves_the_others_readable()
    {
        var plain = CreateContent(3 * Chunk);
        var file = AgeFile.Encrypt(Key, plain);
        file[file.Length / 2] ^= 1;
        var read = new byte[plain.Length];

        Assert.Equal((plain.Length, true), AgeFile.Open(Key, file)!.Read(0, file.AsSpan(AgeFile.PreambleSize), read));
        plain.AsSpan(Chunk, Chunk).Clear();
        Assert.Equal(plain, read);
    }

    [Fact]
    public void No_changed_or_truncated_file_is_accepted()
    {
        var file = AgeFile.Encrypt(Key, "content"u8);
        Assert.Null(AgeFile.Decrypt(AgeKey.Generate(), file));
        for (var place = 0; place < file.Length; place++)
        {
            Assert.Throws<InvalidDataException>(() => AgeFile.Decrypt(Key, file.AsSpan(0, place)));
            file[place] ^= 1;
            Assert.Throws<InvalidDataException>(() => AgeFile.Decrypt(Key, file) ?? throw new InvalidDataException());
            file[place] ^= 1;
        }

        var firstChunk = AgeFile.Encrypt(Key, CreateContent(2 * Chunk))[..(int)AgeFile.GetEncryptedSize(Chunk)];
        Assert.Throws<InvalidDataException>(() => AgeFile.Decrypt(Key, firstChunk));
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(true, 1000)]
    [InlineData(false, 0)]
    [InlineData(false, 1000)]
    public void The_ciphers_of_the_system_and_of_libsodium_agree(bool systemEncrypts, int size)
    {
        using var writer = new AgeCipher(CreateContent(32), systemEncrypts);
        using var reader = new AgeCipher(CreateContent(32), !systemEncrypts);
        var nonce = CreateContent(AgeCipher.NonceSize);
        var encrypted = new byte[size + AgeCipher.TagSize];
        var read = new byte[size];
        writer.Encrypt(nonce, CreateContent(size), encrypted);

        Assert.True(reader.TryDecrypt(nonce, encrypted, read));
        Assert.Equal(CreateContent(size), read);
        encrypted[0] ^= 1;
        Assert.False(reader.TryDecrypt(nonce, encrypted, read));
    }

    [Fact]
    public void A_key_file_is_read_as_Windows_saves_it()
    {
        var text = Key.ToFileText(default).Replace("\n", " \r\n");
        foreach (var encoding in new[] { Encoding.UTF8, Encoding.Unicode })
            Assert.Equal(Key.Recipient, AgeKey.ParseFile([.. encoding.Preamble, .. encoding.GetBytes(text)])[0].Recipient);
    }

    [Fact]
    public void A_wrong_key_file_is_explained()
    {
        var text = Key.ToFileText(default);
        Assert.Contains("no line that begins", Explain("password"));
        Assert.Contains("only a recipient", Explain(Key.Recipient));
        Assert.Contains("post-quantum", Explain(Bech32.Encode("age-secret-key-pq-", new byte[32]).ToUpperInvariant()));
        Assert.Contains("plugin", Explain("AGE-PLUGIN-YUBIKEY-1QQQ"));
        Assert.Contains("typing error", Explain(text[..^2]));
        Assert.Contains("typing error", Explain(text.Replace("KEY-1G", "KEY-1Q")));
        Assert.Contains("itself encrypted", Explain("age-encryption.org/v1\n-> scrypt"));

        static string Explain(string file) => Assert.Throws<FormatException>(() => AgeKey.ParseFile(Encoding.UTF8.GetBytes(file))).Message;
    }

    [Fact]
    public void Any_file_or_key_is_read_or_refused()
    {
        FuzzRunner.Run(AgeTarget.Fuzz, [AgeFile.Encrypt(Key, []), AgeFile.Encrypt(Key, CreateContent(500))], 3_000, 1);
        FuzzRunner.Run(AgeTarget.FuzzKey, [Encoding.UTF8.GetBytes(Key.ToFileText(default))], 3_000, 1);
    }

    private static byte[] CreateContent(int size)
    {
        var content = new byte[size];
        new Random(size).NextBytes(content);
        return content;
    }

    private static async Task<byte[]> RunAsync(byte[] input, string program, params string[] arguments)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var process = Process.Start(
            new ProcessStartInfo(program, arguments) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        using var output = new MemoryStream();
        var reading = process.StandardOutput.BaseStream.CopyToAsync(output, deadline.Token);
        await using (var stream = process.StandardInput.BaseStream)
            await stream.WriteAsync(input, deadline.Token);
        await reading;
        await process.WaitForExitAsync(deadline.Token);
        Assert.Equal(0, process.ExitCode);
        return output.ToArray();
    }
}
