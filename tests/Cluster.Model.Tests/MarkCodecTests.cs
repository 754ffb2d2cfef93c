using Cluster.Model.PinningService;
using Ipld;

namespace Cluster.Model.Tests;

public sealed class MarkCodecTests
{
    private const string Text = "QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn";

    private static readonly Cid Content = Cid.Parse(Text);

    [Fact]
    public void Every_mark_has_the_spelling_that_earlier_releases_wrote()
    {
        var spellings = new Dictionary<string, PinMark>
        {
            [Text] = new PinMark.Requested(Content),
            [$"{Text} 1700000000"] = new PinMark.Postponed(Content, 1_700_000_000),
            [$"{Text} 0"] = new PinMark.Metered(Content),
            [$"{Text} 00"] = new PinMark.Relabeled(Content, Alternates: false),
            [$"{Text} 000"] = new PinMark.Relabeled(Content, Alternates: true),
            [$"1 {Text}:42 0"] = new PinMark.UnprovenBase(new(Content, 42)),
        };
        foreach (var (text, mark) in spellings)
        {
            Assert.Equal(mark, MarkCodec.Read(With(text)));
            Assert.Equal(With(text), MarkCodec.Write(With("earlier"), mark));
        }
    }

    /// <summary>Raft members of two releases must agree on any text, because an administrator can write this key.</summary>
    [Fact]
    public void Any_text_means_what_it_means_to_the_last_release()
    {
        string[] words = [Text, "bafkqaaa", "0", "00", "000", "0000", "7", "-7", "1", $"{Text}:42", "junk", "", "99999999999999999999"];
        var random = new Random(1);
        for (var round = 0; round < 5000; round++)
        {
            var text = string.Join(' ', random.GetItems(words, random.Next(1, 4)));
            var pin = Pin.WithOptions(Content, new() { Metadata = With(text) });
            var parts = text.Split(' ', 2);
            var expiry = 0UL;
            var isMarked = parts[0] == Text && (parts.Length == 1 || (!parts[1].Contains(' ') && ulong.TryParse(parts[1], out expiry)));
            var isRelabeled = text is [.., ' ', '0', '0'] or [.., ' ', '0', '0', '0'];

            Assert.Equal((text, isMarked), (text, RequestedContent.IsMarked(pin)));
            Assert.Equal((text, isMarked && expiry == 0), (text, RequestedContent.IsOwned(pin)));
            Assert.Equal((text, isRelabeled), (text, RequestedContent.IsRelabeled(With(text))));
            Assert.Equal((text, isRelabeled || text is [.., ' ', '0']), (text, RequestedContent.IsMetered(With(text))));
        }
    }

    [Fact]
    public void Any_mark_reads_back_and_leaves_the_other_metadata_alone()
    {
        var random = new Random(1);
        var labels = Metadata.From([new("team", "7 0")]);
        for (var round = 0; round < 2000; round++)
        {
            var cid = CidPrefix.V1.Sum(Multicodec.DagPb, BitConverter.GetBytes(round));
            var number = random.NextInt64(1, 1L << random.Next(1, 56));
            PinMark[] marks =
            [
                new PinMark.Requested(cid), new PinMark.Postponed(cid, number), new PinMark.Metered(cid),
                new PinMark.Relabeled(cid, round % 2 == 0), new PinMark.UnprovenBase(new(cid, number)),
            ];
            var sequence = random.GetItems(marks, 2);

            var written = sequence.Aggregate(labels, MarkCodec.Write);

            Assert.Equal(sequence[^1], MarkCodec.Read(written));
            Assert.Equal(labels, Metadata.From(MarkCodec.Omit(written)));
        }
    }

    private static Metadata With(string text) => Metadata.From([new("pinning-service", text)]);
}
