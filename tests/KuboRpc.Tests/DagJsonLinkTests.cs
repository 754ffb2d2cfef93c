using System.Text;
using Ipld;
using KuboRpc.Json;

namespace KuboRpc.Tests;

public sealed class DagJsonLinkTests
{
    private static readonly Cid Target = CidPrefix.V1.Sum(Multicodec.Raw, "target"u8);

    [Theory, InlineData(130), InlineData(500_000)]
    public void A_link_is_found_at_any_depth(int depth) =>
        Assert.Equal([Target], Read(new string('[', depth) + Format(Target) + new string(']', depth)));

    [Theory, InlineData(""), InlineData("[{"), InlineData("""{"/":"a"]""")]
    public void Text_that_is_not_JSON_is_refused(string text) => Assert.Throws<InvalidKuboResponseException>(() => Read(text));

    [Fact]
    public void Random_documents_yield_exactly_their_links_in_order()
    {
        var random = new Random(1);
        for (var round = 0; round < 500; round++)
        {
            List<Cid> links = [];
            var text = Create(random, links, depth: 6);
            Assert.Equal(links, Read(text));
        }
    }

    private static string Create(Random random, List<Cid> links, int depth)
    {
        switch (random.Next(depth > 0 ? 8 : 5))
        {
            case 0:
                links.Add(CidPrefix.V1.Sum(Multicodec.Raw, BitConverter.GetBytes(random.Next())));
                return Format(links[^1]);
            case 1:
                return $$"""{"/":"{{Target}}","more":1}""";
            case 2:
                return """{"/":{"bytes":"AA"}}""";
            case 3:
                return """{"/":"no CID"}""";
            case 4:
                return $$"""{"a":"{{Target}}"}""";
            case 5:
                return $$"""{"/":{{Create(random, links, depth - 1)}}}""";
            default:
                return $"[{string.Join(',', Enumerable.Range(0, random.Next(4)).Select(_ => Create(random, links, depth - 1)))}]";
        }
    }

    private static string Format(Cid link) => $$"""{"/":"{{link}}"}""";

    private static List<Cid> Read(string text) => DagJsonLinks.Read(Encoding.UTF8.GetBytes(text));
}
