using System.Diagnostics;
using System.Formats.Tar;
using System.Text;
using Cluster.Ctl.Downloads;
using Cluster.Web;

namespace Cluster.Ctl.Tests;

/// <summary>Tests of the names, modes and times that <c>get</c> saves.</summary>
public sealed class SavedFileTests : IDisposable
{
    private static readonly DateTime Time = new(2020, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    private readonly string _folder = Directory.CreateTempSubdirectory("saved-").FullName;

    private string Target => $"{_folder}/saved";

    // .NET cannot delete a file whose name is not UTF-8.
    public void Dispose() => Run($"chmod -R u+rwx . && rm -rf '{_folder}'");

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(4096)]
    public async Task Names_with_line_feeds_are_saved_however_the_archive_arrives(int bytesPerRead)
    {
        string[] names = ["two\nlines", "end\n", "x\n12 path=bad\n", "plain"];
        var entries = names.Select(name => Entry($"a/d\u0001/{name.Replace('\n', '\u0001')}"));
        var archive = Pack([Folder("a/"), Folder("a/d\u0001/"), .. entries, Link("a/link", "d\u0001/end\u0001")]);
        archive.AsSpan().Replace((byte)1, (byte)'\n');

        await new ArchiveExtractor(Target).ExtractAsync(new DrippingStream(FixChecksums(archive), bytesPerRead), default);

        Assert.Equal(names.Order(), Directory.GetFiles($"{Target}/d\n").Select(Path.GetFileName).Order());
        Assert.Equal("data", await File.ReadAllTextAsync($"{Target}/link"));
    }

    [Fact]
    public async Task Names_that_are_not_UTF8_keep_their_bytes()
    {
        var archive = Pack(Folder("a/"), Folder("a/dä/"), Entry("a/dä/bä"), Entry("a/dä/bö"), Link("a/link", "dä/bö"));

        // Each of the two letters has two bytes, so that the lengths in the headers stay right.
        var latin1 = Encoding.Latin1.GetString(archive).Replace("Ã¤", "äx").Replace("Ã¶", "öx");
        var extractor = new ArchiveExtractor(Target);
        await extractor.ExtractAsync(new MemoryStream(FixChecksums(Encoding.Latin1.GetBytes(latin1))), default);

        Assert.Equal(@"b\344x b\366x", Run("LC_ALL=C ls -b saved/d$'\\344'x | xargs -d '\\n'"));
        Assert.Equal("data", Run("cat saved/link"));
        Assert.Empty(extractor.Notes);
    }

    [Fact]
    public async Task Stored_modes_and_times_are_restored_but_never_a_setuid_bit()
    {
        var archive = Pack(Folder("a/", "500"), Folder("a/closed/", "500"), Entry("a/closed/run", "4775"));

        await new ArchiveExtractor(Target).ExtractAsync(new MemoryStream(archive), default);

        Assert.Equal("500 500 775", Run("stat -c %a saved saved/closed saved/closed/run | xargs"));
        Assert.All(new[] { "", "/closed", "/closed/run" }, path => Assert.Equal(Time, File.GetLastWriteTimeUtc(Target + path)));
    }

    [Fact]
    public async Task A_stored_mode_without_any_right_does_not_become_the_default()
    {
        var peer = new Pulling.FakeFolderPeer();
        var root = peer.Directory(("shadow", peer.File("secret", mode: 0)));
        using var archive = new MemoryStream();
        await new Ipld.DagReader((cid, _) => Task.FromResult(peer.Blocks[cid])).WriteTarAsync(root.Cid, "a", archive, default);

        await new ArchiveExtractor(Target).ExtractAsync(new MemoryStream(archive.ToArray()), default);

        Assert.Equal("0", Run("stat -c %a saved/shadow | xargs"));
    }

    [Fact]
    public async Task What_Windows_forbids_is_saved_under_another_name_with_a_note()
    {
        var archive = Pack(Folder("a/"), Folder("a/x:y/"), Entry(@"a/x:y/..\..\z"), Entry("a/x%3Ay"), Link("a/link", "x:y"));
        var extractor = new ArchiveExtractor(Target) { ForWindows = true };

        await extractor.ExtractAsync(new MemoryStream(archive), default);

        Assert.Equal("data", File.ReadAllText(Target + "/x%3Ay/..%5C..%5Cz"));
        Assert.Equal("data", File.ReadAllText(Target + "/x%3Ay (2)"));
        Assert.Equal("x:y", File.ReadAllText(Target + "/link"));
        Assert.Equal(4, extractor.Notes.Count());
    }

    [Theory]
    [InlineData("a?b*.txt", "a%3Fb%2A.txt")]
    [InlineData("aux.tar.gz", "%61ux.tar.gz")]
    [InlineData("COM1", "%43OM1")]
    [InlineData("end. ", "end.%20")]
    [InlineData("console é😀.txt", "console é😀.txt")]
    public void A_name_is_escaped_only_where_Windows_needs_it(string name, string escaped)
    {
        Assert.Equal(escaped, LocalNames.Escape(name, forWindows: true));
        Assert.Equal(name, LocalNames.Escape(name, forWindows: false));
    }

    [Fact]
    public void Any_escaped_name_is_allowed_and_short_enough()
    {
        var random = new Random(54);
        string[] letters = ["a", ".", " ", ":", "\\", "\n", "nul", "é", "😀", "\uDCE4"];
        for (var i = 0; i < 2000; i++)
        {
            var name = string.Concat(random.GetItems(letters, random.Next(1, i % 2 == 0 ? 4 : 150)));
            var escaped = LocalNames.Escape(name, forWindows: true);

            Assert.Equal(escaped, LocalNames.Escape(escaped, forWindows: true));
            Assert.InRange(Encoding.UTF8.GetByteCount(escaped), 1, 255);
        }
    }

    [Fact]
    public async Task Names_that_are_too_long_are_cut_before_their_extension_with_a_note()
    {
        var name = new string('é', 300);
        var archive = Pack(Folder("a/"), Folder($"a/{name}/"), Entry($"a/{name}/{name}1.txt"), Entry($"a/{name}/{name}2.txt"));
        var extractor = new ArchiveExtractor(Target);

        await extractor.ExtractAsync(new MemoryStream(archive), default);

        string[] saved = [$"{name[..118]} (2).txt", $"{name[..118]}.txt"];
        Assert.Equal(saved, Directory.GetFiles($"{Target}/{name[..120]}").Select(Path.GetFileName).Order(StringComparer.Ordinal));
        Assert.Equal(3, extractor.Notes.Count());
    }

    private static PaxTarEntry Folder(string name, string mode = "755") => Create(TarEntryType.Directory, name, mode);

    private static PaxTarEntry Entry(string name, string mode = "644")
    {
        var entry = Create(TarEntryType.RegularFile, name, mode);
        entry.DataStream = new MemoryStream("data"u8.ToArray());
        return entry;
    }

    private static PaxTarEntry Link(string name, string target) => new(TarEntryType.SymbolicLink, name) { LinkName = target };

    private static PaxTarEntry Create(TarEntryType type, string name, string mode) =>
        new(type, name) { Mode = (UnixFileMode)Convert.ToInt32(mode, 8), ModificationTime = Time };

    private static byte[] Pack(params TarEntry[] entries)
    {
        var archive = new MemoryStream();
        using (var writer = new TarWriter(archive))
            Array.ForEach(entries, writer.WriteEntry);
        return archive.ToArray();
    }

    private static byte[] FixChecksums(byte[] archive)
    {
        foreach (var start in Enumerable.Range(0, archive.Length / 512).Select(block => block * 512))
        {
            if (!archive.AsSpan(start + 257).StartsWith("ustar"u8))
                continue;
            archive.AsSpan(start + 148, 8).Fill((byte)' ');
            var sum = archive[start..(start + 512)].Sum(octet => octet);
            Encoding.ASCII.GetBytes(Convert.ToString(sum, 8).PadLeft(6, '0') + "\0").CopyTo(archive, start + 148);
        }

        return archive;
    }

    private string Run(string command)
    {
        var start = new ProcessStartInfo("bash", ["-c", command]) { WorkingDirectory = _folder, RedirectStandardOutput = true };
        using var shell = Process.Start(start)!;
        return shell.StandardOutput.ReadToEnd().TrimEnd();
    }

    private sealed class DrippingStream(byte[] bytes, int bytesPerRead) : MemoryStream(bytes)
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            base.ReadAsync(buffer[..Math.Min(buffer.Length, bytesPerRead)], cancellationToken);
    }
}
