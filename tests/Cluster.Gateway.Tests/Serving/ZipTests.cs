using System.Buffers.Binary;
using System.Formats.Tar;
using System.IO.Compression;
using System.IO.Hashing;
using System.Text;
using Cluster.Gateway.Content.Responses;
using Ipld;

namespace Cluster.Gateway.Tests.Serving;

public sealed class ZipTests
{
    [Theory]
    [InlineData("t t/10%3A30.txt t/10:30.txt", "t t/10%3A30.txt t/10%3A30 (2).txt")]
    [InlineData("t t/A t/A/x t/a t/a/x", "t t/A t/A/x t/a (2) t/a (2)/x")]
    [InlineData("t t/a t/a t/a", "t t/a t/a (2) t/a (3)")]
    [InlineData("CON CON/aux.txt CON/console", "%43ON %43ON/%61ux.txt %43ON/console")]
    public void Every_entry_gets_a_name_of_its_own_that_Windows_can_create(string paths, string expected)
    {
        var names = new ZipNames();

        Assert.Equal(expected, string.Join(' ', paths.Split(' ').Select(path => names.Add(path, isDirectory: true))));
    }

    [Fact]
    public void Bytes_that_are_not_UTF_8_are_escaped_and_a_title_is_one_name()
    {
        Assert.Equal("caf%E9", new ZipNames().Add(FileNameText.FromBytes([.. "caf"u8, 0xe9]), isDirectory: false));
        Assert.Equal("_etc_._", ZipNames.CleanTitle("/etc/.."));
    }

    [Fact]
    public async Task A_tar_archive_is_converted_under_a_new_title_and_without_its_symbolic_links()
    {
        using var zip = new MemoryStream();

        await ConvertAsync(CreateTar("Qm/", "Qm/a/", "Qm/a/b.txt", "Qm/link@", "Qm/c:d"), zip);

        await using var archive = new ZipArchive(zip);
        Assert.Equal(["A_B/ 0", "A_B/a/ 0", "A_B/a/b.txt 600", "A_B/c%3Ad 600"], archive.Entries.Select(e => $"{e.FullName} {e.Length}"));
        Assert.EndsWith(": 1. A character such as ? is written as %3F.\nA_B/c%3Ad", archive.Comment);
    }

    [Theory]
    [InlineData("Qm/../../evil", 4096)]
    [InlineData("Qm/missing/file", 4096)]
    [InlineData("Qm/cut", 1100)]
    public async Task A_tar_archive_that_is_cut_off_or_leaves_its_folder_gives_no_complete_ZIP_file(string name, int length)
    {
        using var zip = new MemoryStream();

        var error = await Record.ExceptionAsync(() => ConvertAsync([.. CreateTar("Qm/", name).Take(length)], zip));

        Assert.True(error is InvalidDataException or EndOfStreamException, $"{error}");
        Assert.Throws<InvalidDataException>(() => new ZipArchive(zip));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(65_535)]
    [InlineData(65_536)]
    [InlineData(300_000)]
    public async Task A_file_can_be_read_from_front_to_back_and_through_the_index(int size)
    {
        var content = new byte[size];
        var output = new MemoryStream();
        new Random(size).NextBytes(content);
        var encoder = new ZipEncoder(output);
        await encoder.AddFileAsync("f", 1_700_000_000, size, WriteInPiecesAsync, default);
        await encoder.CompleteAsync("", default);

        var bytes = output.ToArray();
        var entry = Assert.Single(new ZipArchive(new MemoryStream(bytes)).Entries);
        Assert.Equal((size, Crc32.HashToUInt32(content), 2023), (entry.Length, entry.Crc32, entry.LastWriteTime.Year));

        // The method is Deflate, whose stream ends by itself right before the descriptor.
        const int DataStart = 31;
        Assert.Equal(8, bytes[8]);
        var inflated = new MemoryStream();
        await new DeflateStream(new MemoryStream(bytes[DataStart..]), CompressionMode.Decompress).CopyToAsync(inflated);
        Assert.Equal(content, inflated.ToArray());
        Assert.Equal(0x08074b50, BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(DataStart + (int)entry.CompressedLength)));

        async Task WriteInPiecesAsync(Stream stream)
        {
            foreach (var piece in content.Chunk(100_000))
                await stream.WriteAsync(piece);
        }
    }

    [Fact]
    public async Task An_archive_has_more_entries_than_sixteen_bits_can_count()
    {
        var output = new MemoryStream();
        var encoder = new ZipEncoder(output);
        for (var i = 0; i < 70_000; i++)
            await encoder.AddDirectoryAsync($"{i}", null, default);
        await encoder.CompleteAsync("", default);

        Assert.Equal("69999/", new ZipArchive(output).Entries[69_999].FullName);
    }

    [Fact]
    public async Task A_file_above_four_gigabytes_and_the_one_after_it_are_found()
    {
        const long Size = 4097L << 20;
        await using var output = new SparseFile();
        var encoder = new ZipEncoder(output);
        await encoder.AddFileAsync("large", null, Size, WriteZerosAsync, default);
        await encoder.AddFileAsync("small", null, 2, async stream => await stream.WriteAsync("hi"u8.ToArray()), default);
        await encoder.CompleteAsync("", default);

        var entries = new ZipArchive(output).Entries;
        Assert.Equal((Size, "hi"), (entries[0].Length, await new StreamReader(entries[1].Open()).ReadToEndAsync()));

        async Task WriteZerosAsync(Stream stream)
        {
            var zeros = new byte[1 << 20];
            output.Skips = true;
            for (var written = 0L; written < Size; written += zeros.Length)
                await stream.WriteAsync(zeros);
            output.Skips = false;
        }
    }

    [Theory]
    [InlineData(1_000, true)]
    [InlineData(170_000, false)]
    public async Task A_folder_that_is_too_wide_is_known_before_any_file_is_read(int files, bool fits)
    {
        var reader = new DagReader((_, _) => throw new InvalidOperationException("no block is needed"));
        DagPbLink[] links = [.. Enumerable.Range(0, files).Select(i => new DagPbLink(default, $"{i}", 0))];

        Assert.Equal(fits, await ZipWriter.MayFitAsync(reader, new(new() { Type = UnixFsType.Directory }, links), "top", default));
    }

    [Fact]
    public async Task Names_with_a_line_feed_or_300_characters_are_converted()
    {
        var tar = CreateTar("top/", "top/é\u0001.pdf", $"top/{new string('a', 300)}.txt");

        // Only the record of the extended header gets the line feed, because no checksum covers it.
        tar[tar.AsSpan().IndexOf("path=top/é"u8) + "path=top/é"u8.Length] = (byte)'\n';
        using var zip = new MemoryStream();
        await ConvertAsync(tar, zip);

        Assert.Equal(["", "é%0A.pdf", $"{new string('a', 236)}.txt"], new ZipArchive(zip).Entries.Select(static entry => entry.Name));
    }

    private static Task ConvertAsync(byte[] tar, Stream zip) => ZipWriter.ConvertAsync(
        System.IO.Pipelines.PipeReader.Create(new MemoryStream(tar)).AsStream(), "A/B", zip, static _ => default, default);

    /// <summary>A final slash marks a directory, and a final @ a symbolic link. Each file has 600 bytes.</summary>
    private static byte[] CreateTar(params string[] names)
    {
        using var tar = new MemoryStream();
        using (var writer = new TarWriter(tar, leaveOpen: true))
        {
            foreach (var name in names)
            {
                writer.WriteEntry(name[^1] switch
                {
                    '/' => new UstarTarEntry(TarEntryType.Directory, name),
                    '@' => new UstarTarEntry(TarEntryType.SymbolicLink, name) { LinkName = ".." },
                    _ when name.Length > 100 || !Ascii.IsValid(name) =>
                        new PaxTarEntry(TarEntryType.RegularFile, name) { DataStream = new MemoryStream(new byte[600]) },
                    _ => new UstarTarEntry(TarEntryType.RegularFile, name) { DataStream = new MemoryStream(new byte[600]) },
                });
            }
        }

        return tar.ToArray();
    }

    private sealed class SparseFile()
        : FileStream(Path.GetTempFileName(), FileMode.Open, FileAccess.ReadWrite, FileShare.None, 0, FileOptions.DeleteOnClose)
    {
        public bool Skips { get; set; }

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (!Skips)
                return base.WriteAsync(buffer, cancellationToken);
            Position += buffer.Length;
            return ValueTask.CompletedTask;
        }
    }
}
