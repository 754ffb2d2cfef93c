using System.Text;
using System.Text.Json;
using Cluster.Ctl.PinLists;
using Cluster.Fuzzing;
using Ipld;

namespace Cluster.Ctl.Tests;

public sealed class PinListParserTests
{
    private const string A = "QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn";
    private const string B = "bafkqaaa";

    [Theory]
    [InlineData($"{A} größe 1\n\n# more\n  /ipfs/{B}/\n")]
    [InlineData($"{A} recursive größe 1\nbafkqaalb indirect\n{B} recursive \n")]
    [InlineData($"{A},größe 1\r{B},\r{A}")]
    [InlineData($"sep=;\r\nOur pins;;\r\n\"Name\"; Size ; CID \r\ngröße 1;1,5;{A}\r\n;;\r\n;2;ipfs://{B}\r\n")]
    [InlineData($"\tcid\tname\n0\t{A}\t\"größe 1\"\n\tcid\tname\n1\t{B}")]
    [InlineData($"IPFS Hash,File_Name,Type\n{A},größe 1,recursive\nbafkqaalb,,indirect\n{B},,")]
    [InlineData($"hash,title,cid,name\n1f,x,{A},größe 1\n2f,y,{B},")]
    [InlineData($"CID   NAME\n{A}   größe 1\n{B}")]
    [InlineData($$"""[{"CID": "{{A}}", "Name": "größe 1", "meta": {"cid": 1} }, "{{B}}",]""")]
    [InlineData($$"""{"cid": {"/": "{{A}}"}, "name": "größe 1"} {"cid": "{{B}}", "name": null}""")]
    [InlineData($$"""{"Keys": {"{{A}}": {"Name": "größe 1"}, "bafkqaalb": {"Type": "indirect"}, "{{B}}": {} } }""")]
    [InlineData($$"""{"count": 2, "results": [{"pin": {"cid": "{{A}}", "name": "größe 1"} }, {"pin": {"cid": "{{B}}"} }]}""")]
    public void Each_format_gives_the_same_pins_in_each_encoding(string text)
    {
        foreach (var encoding in new[] { Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode })
        {
            Assert.Equal([(A, "größe 1"), (B, "")], Parse(encoding.GetBytes(text)));
            Assert.Equal([(A, "größe 1"), (B, "")], Parse([.. encoding.Preamble, .. encoding.GetBytes(text)]));
        }
    }

    [Theory]
    [InlineData($"Qmbroken\n{A}", "line 1: \"Qmbroken\" is neither")]
    [InlineData($"{A},{B}", "line 1: it is unclear")]
    [InlineData($"{A}\n/ipfs/{A}/my file", "line 2: it is unclear")]
    [InlineData($"{A} | a\n{B} | b | PIN | Repl. Factor: -1", "line 2: this is the text form")]
    [InlineData($"{A},12,a", "line 1: more than two columns")]
    [InlineData($"cid,name\n{A},\"a\nb\"\n,c", "line 4: the CID is missing")]
    [InlineData($"cid,name\n{A},a, b", "line 2: the row has more fields")]
    [InlineData($"cid,name\n{A},\"a\n{B},b", "line 2: a quote is never closed")]
    [InlineData($"cid,name\n{A},größe", "line 2: the encoding")]
    [InlineData("[\n{\"id\": 1}]", "line 2: the object has no")]
    [InlineData($"[\n\"{A}\"\n", "line 3: invalid JSON")]
    public void A_doubtful_list_is_rejected_with_its_line(string text, string expected) =>
        Assert.StartsWith(expected, Assert.Throws<FormatException>(() => Parse(Encoding.Latin1.GetBytes(text))).Message);

    [Fact]
    public void A_pin_is_direct_only_if_all_its_entries_are() => Assert.Equal(
        [false, true], PinListParser.Parse(Encoding.UTF8.GetBytes($"{A}\n{A} direct\n{B} direct")).Select(item => item.IsDirect));

    [Fact]
    public void Random_names_survive_csv_and_json()
    {
        var random = new Random(31);
        var pins = Enumerable.Range(0, 250)
            .Select(i => (Cid: Cid.FromBytes([1, 0x55, 0, 1, (byte)i]).ToString(), Name: random.GetString("a ,;|\t\"\n#é中\\", i % 9)))
            .ToList();
        foreach (var separator in ",;\t|")
        {
            var rows = pins.Select(pin => $"\"{pin.Name.Replace("\"", "\"\"")}\"{separator}{pin.Cid}\n");
            Assert.Equal(pins, Parse(Encoding.UTF8.GetBytes($"name{separator}cid\n{string.Concat(rows)}")));
        }

        Assert.Equal(pins, Parse(JsonSerializer.SerializeToUtf8Bytes(pins.Select(pin => new { pin.Cid, pin.Name }))));
    }

    [Fact]
    public void Fuzzed_lists_are_parsed_or_rejected_with_a_line()
    {
        string[] seeds = [$"t\ncid;name\n{B};\"a\"\"b\"\n", $"{B} direct a\n{B},b", $$"""[{"cid":{"/":"{{B}}"},"name":"a","Keys":{} }]"""];
        FuzzRunner.Run(Target, [.. seeds.Select(Encoding.UTF8.GetBytes)], 4000, 31);

        static void Target(ReadOnlySpan<byte> data)
        {
            try
            {
                Assert.All(PinListParser.Parse(data), item => Assert.NotNull(PinListItem.ParseTarget(item.Target)));
            }
            catch (FormatException error)
            {
                Assert.StartsWith("line ", error.Message);
            }
        }
    }

    private static List<(string, string)> Parse(byte[] bytes) => [.. PinListParser.Parse(bytes).Select(item => (item.Target, item.Name))];
}
