using System.Text;
using System.Text.Json;
using Cluster.Fuzzing;
using Cluster.Model.PinLists;
using Ipld;

namespace Cluster.Ctl.Tests;

public sealed class PinListParserTests
{
    private const string A = "QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn";
    private const string B = "bafkqaaa";

    [Fact]
    public void The_root_of_a_sharded_file_is_read_as_a_recursive_pin()
    {
        var list = $$"""{"cid": "{{A}}", "type": "meta-pin", "mode": "direct", "max_depth": 0}""";

        Assert.False(Assert.Single(PinListParser.Parse(list)).IsDirect);
    }

    [Theory]
    [InlineData($"{A} größe 1\n\n# more\n  /ipfs/{B}/\n")]
    [InlineData($"{A} recursive größe 1\nbafkqaalb indirect\n{B} recursive \n")]
    [InlineData($"{A},größe 1\r{B},\r{A}")]
    [InlineData($"sep=;\r\nOur pins;;\r\n\"Name\"; Size ; CID \r\ngröße 1;1,5;{A}\r\n;;\r\n;2;ipfs://{B}\r\n")]
    [InlineData($"\tcid\tname\n0\t{A}\t\"größe 1\"\n\tcid\tname\n1\t{B}")]
    [InlineData($"IPFS Hash,File_Name,Type\n{A},größe 1,recursive\nbafkqaalb,,indirect\n{B},,")]
    [InlineData($"hash,title,cid,name\n1f,x,{A},größe 1\n2f,y,{B},")]
    [InlineData($"cid,name\n{A},größe 1\nname;cid\n;{B}")]
    [InlineData($"CID   NAME\n{A}   größe 1\n{B}")]
    [InlineData($$"""[{"CID": "{{A}}", "Name": "größe 1", "meta": {"cid": 1} }, "{{B}}",]""")]
    [InlineData($$"""{"cid": {"/": "{{A}}"}, "name": "größe 1"} {"cid": "{{B}}", "name": null}""")]
    [InlineData($$"""{"Keys": {"{{A}}": {"Name": "größe 1"}, "bafkqaalb": {"Type": "indirect"}, "{{B}}": {} } }""")]
    [InlineData($$"""{"count": 2, "results": [{"pin": {"cid": "{{A}}", "name": "größe 1"} }, {"pin": {"cid": "{{B}}"} }]}""")]
    [InlineData($"{A}\tpinned\tgröße 1\n{B}\tqueued\t\n")]
    [InlineData($"{A}\tfailed\tgröße 1\n{B}\tpinned")]
    [InlineData($"\"{A}\";\"Pinned\";\"größe 1\"\r\n{B}; pinned ;\r\n")]
    [InlineData($"added bafkqaalb größe 1/sub/a.txt\nadded {A} größe 1\nadded {B} {B}\n")]
    [InlineData($"größe 1,{A}\npinned {B} recursively\n")]
    [InlineData($"\"größe 1\";\"{A}\"\n;{B}\n")]
    [InlineData($"https://ipfs.io/ipfs/{A}?filename=a#b,größe 1\nhttps://{B}.ipfs.dweb.link/\n")]
    [InlineData($$"""{"Name":"größe 1/a","Hash":"bafkqaalb","Size":"9"} {"Name":"größe 1","Hash":"{{A}}","Size":"9"} "{{B}}" """)]
    [InlineData($$"""
        {"count": 3, "rows": [{"ipfs_pin_hash": "{{A}}", "date_unpinned": null, "metadata": {"name": "größe 1", "keyvalues": null} },
          {"ipfs_pin_hash": "bafkqaalb", "date_unpinned": "2024-01-01T00:00:00Z"}, {"ipfs_pin_hash": "{{B}}", "metadata": {"name": null} }]}
        """)]
    [InlineData($$"""{"data": {"files": [{"name": "größe 1", "cid": "{{A}}"}, {"cid": "{{B}}"}], "next_page_token": ""} }""")]
    [InlineData($$"""
        {"ok": true, "value": [{"files": [{"name": "a"}], "pin": {"cid": "{{A}}", "name": "größe 1"}, "cid": "{{A}}"},
          {"pins": [{"status": "Pinned"}], "cid": "{{B}}"}]}
        """)]
    [InlineData($$"""{"root": {"/": "{{A}}"}, "name": "größe 1"} {"root": "{{B}}", "shards": ["bafkqaalb"]}""")]
    [InlineData($$"""{"cid": "{{A}}", "name": "größe 1"} {"cid": "bafkqaalb", "type": "shard-pin"} {"cid": "{{B}}", "type": "pin"}""")]
    public void Each_format_gives_the_same_pins_in_each_encoding(string text)
    {
        Assert.Equal([(A, "größe 1"), (B, "")], Parse(Encoding.UTF8.GetBytes(text)));
        foreach (var encoding in new[] { Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode })
            Assert.Equal([(A, "größe 1"), (B, "")], Parse([.. encoding.Preamble, .. encoding.GetBytes(text)]));
    }

    [Theory]
    [InlineData($"{A} plain\n{B} direct debit.pdf", "plain|direct debit.pdf")]
    [InlineData($"{A} direct debit.pdf\n{B} indirect costs.xlsx", "direct debit.pdf|indirect costs.xlsx")]
    [InlineData($"{A} indirect costs.xlsx", "indirect costs.xlsx")]
    [InlineData($"{A}\n{B} recursive descent", "|recursive descent")]
    [InlineData($"CID NAME\n{A} direct\n{B} indirect", "direct|indirect")]
    [InlineData($"{A} #1 hit.mp3\n{B} #summer.jpg", "#1 hit.mp3|#summer.jpg")]
    [InlineData($"#{A},old\n{A} # 1 of 2\n#old,{B}\n{B} #check this", "|")]
    [InlineData($"{A}\tfailed\n{B}\tpassed", "failed|passed")]
    [InlineData($"cid,name,type\n{A},a,indirect\n{B},b,fixed", "a|b")]
    [InlineData($$"""{"cid": "{{A}}", "name": "a", "type": "indirect costs"} {"cid": "{{B}}", "type": "direct debit"}""", "a|")]
    public void A_name_is_no_keyword(string text, string names)
    {
        var items = PinListParser.Parse(text);

        Assert.Equal(names, string.Join('|', items.Select(item => item.Name)));
        Assert.All(items, item => Assert.Null(item.IsDirect));
    }

    [Theory]
    [InlineData($"{A} direct debit.pdf", PinListFormat.Names, "direct debit.pdf", null)]
    [InlineData($"{A} direct debit.pdf", PinListFormat.PinLs, "debit.pdf", true)]
    [InlineData($"{A} direct debit.pdf\n{B} indirect through {A}", PinListFormat.Detected, "debit.pdf", true)]
    [InlineData($"{A} direct debit.pdf\n{B} recursive", PinListFormat.Detected, "debit.pdf", true)]
    [InlineData($"[draft] a,{A}", PinListFormat.Names, "[draft] a", null)]
    public void The_user_or_the_other_lines_tell_the_format(string text, PinListFormat format, string name, bool? isDirect) =>
        Assert.Equal(new PinListItem(1, A, name, isDirect), PinListParser.Parse(text, format)[0]);

    [Theory]
    [InlineData($"{A}/a.txt\tMy notes")]
    [InlineData($"https://example.org/ipfs/{A}/a.txt My notes")]
    [InlineData($"\"/ipfs/{A}/a.txt\" My notes")]
    [InlineData($"\"{A}/a.txt\",\"My notes\"")]
    public void A_name_may_follow_a_path_whose_end_is_clear(string text) =>
        Assert.Equal(new PinListItem(1, $"/ipfs/{A}/a.txt", "My notes", null), Assert.Single(PinListParser.Parse(text)));

    [Theory]
    [InlineData($"\"/ipfs/{A}/my file, new.txt\"", $"/ipfs/{A}/my file, new.txt", "")]
    [InlineData($"\"/ipfs/{A}/my file.txt\" My notes", $"/ipfs/{A}/my file.txt", "My notes")]
    [InlineData($"/ipfs/{A}/my file, new.txt\tMy notes", $"/ipfs/{A}/my file, new.txt", "My notes")]
    [InlineData("/ipns/example.org My site", "/ipns/example.org", "My site")]
    public void A_path_ends_at_its_quote_at_a_tab_or_after_an_IPNS_name(string text, string path, string name) =>
        Assert.Equal(new PinListItem(1, path, name, null), Assert.Single(PinListParser.Parse(text)));

    [Theory]
    [InlineData($"/ipfs/{A}/a.txt notes", "line 1: it is unclear whether a name follows or the path goes on; put the path in double")]
    [InlineData($"\"/ipfs/{A}/a\"\"b\" notes", "line 1: it is unclear")]
    [InlineData($"Qmbroken\n{A}", "line 1: \"Qmbroken\" is neither")]
    [InlineData($"{A},{B}", "line 1: it is unclear")]
    [InlineData($"{A}\n/ipfs/{A}/my file", "line 2: it is unclear")]
    [InlineData($"{A} | a\n{B} | b | PIN | Repl. Factor: -1", "line 2: this is the text form")]
    [InlineData($"{A},12,a", "line 1: more than two columns")]
    [InlineData($"cid,name\n{A},\"a\nb\"\n,c", "line 4: the CID is missing")]
    [InlineData($"cid,name\n{A},a, b", "line 2: the row has more fields")]
    [InlineData($"cid,name\n{A},\"a\n{B},b", "line 2: a quote is never closed")]
    [InlineData($"cid,name\n{A},größe", "line 2 is not UTF-8")]
    [InlineData($"{A} direct debit.pdf", "line 1: it is unclear whether \"direct\"")]
    [InlineData($"{A} recursive functions.pdf\n{B} direct debit.pdf", "line 2: it is unclear whether \"direct\"")]
    [InlineData($"{A}\n{B} indirect", "line 2: this looks like")]
    [InlineData($"a,{A}\n#1 hit.mp3,{B}", "line 2: it is unclear whether this is a comment")]
    [InlineData("[\n{\"id\": 1}]", "line 2: the object has no")]
    [InlineData($"[\n\"{A}\"\n", "line 3: invalid JSON")]
    [InlineData($"{A}\tpinned\ta\tremark", "line 1: more than two columns")]
    [InlineData($"a,12,{A}", "line 1: more than two columns")]
    [InlineData("https://example.org/photo.jpg", "line 1: \"https://example.org/photo.jpg\" is neither")]
    [InlineData($$"""{"cid": "{{A}}", "expire_at": "tomorrow"}""", "line 1: the expiry")]
    [InlineData($$"""{"cid": "{{A}}", "replication_factor_min": 1.5}""", "line 1: a replication factor")]
    public void A_doubtful_list_is_rejected_with_its_line(string text, string expected) =>
        Assert.StartsWith(expected, Assert.ThrowsAny<FormatException>(() => Parse(Encoding.Latin1.GetBytes(text))).Message);

    [Fact]
    public void A_pin_is_direct_only_if_all_its_entries_are() => Assert.Equal(
        (bool?[])[false, true], PinListParser.Parse($"{A} recursive\n{A} direct\n{B} direct").Select(item => item.IsDirect));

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

    [Theory]
    [InlineData($"https://example.org/ipfs/{A}/my%20dir/", $"/ipfs/{A}/my dir")]
    [InlineData($"http://{B}.ipfs.localhost:8080/a?x=1", $"/ipfs/{B}/a")]
    [InlineData($"https://gateway.ipfs.io/ipfs/{A}", A)]
    [InlineData("https://en-my--wiki-org.ipns.dweb.link/", "/ipns/en.my-wiki.org")]
    public void A_link_to_a_gateway_stands_for_its_path(string link, string target) => Assert.Equal(target, PinListItem.ParseTarget(link));

    [Fact]
    public void Random_pins_are_read_back_from_the_JSON_of_pin_ls()
    {
        var random = new Random(38);
        for (var i = 0; i < 200; i++)
        {
            var options = new Model.PinOptions
            {
                Name = random.GetString("a\"\n<é/", i % 5),
                Mode = i % 3 == 0 ? Model.PinMode.Direct : Model.PinMode.Recursive,
                Replication = i % 4 == 0 ? new(-1, -1) : new(random.Next(1, 3), random.Next(3, 6)),
                ExpireAt = i % 2 == 0 ? default : Model.GoTime.FromUnix(random.Next()),
                Metadata = Model.Metadata.From([new("name", "x"), new(random.GetString("ké ", 3), random.GetString("v=\\", i % 4))]),
            };
            var json = new System.Buffers.ArrayBufferWriter<byte>();
            Model.ApiJsonWriter.Write(json, new Model.Pin { Cid = Cid.Parse(A), Options = options });

            var item = Assert.Single(PinListParser.Parse(Encoding.UTF8.GetString(json.WrittenSpan)));

            Assert.Equal((options.Name, i % 3 == 0), (item.Name, item.IsDirect!.Value));
            Assert.Equal((options.Replication, options.ExpireAt), (item.Options.Replication, item.Options.ExpireAt!.Value));
            Assert.Equal(options.Metadata.ToDictionary(), item.Options.Metadata.ToDictionary());
        }
    }

    [Fact]
    public void Fuzzed_lists_are_parsed_or_rejected_with_a_line()
    {
        string[] seeds =
        [
            $"t\ncid;name\n{B};\"a\"\"b\"\n", $"{B} direct a\n{B},b", $$"""[{"cid":{"/":"{{B}}"},"name":"a","Keys":{} }]""",
            $"added {B} a/b\n{B}\tpinned\ta\n\"a\",{B}\nhttps://{B}.ipfs.a/b%20c",
            $$"""{"ipfs_pin_hash":"{{B}}","metadata":{"keyvalues":{"a":1} },"origins":["a"],"expire_at":"2030-01-01T00:00:00Z"}""",
        ];
        FuzzRunner.Run(Target, [.. seeds.Select(Encoding.UTF8.GetBytes)], 10_000, 31);

        static void Target(ReadOnlySpan<byte> data)
        {
            try
            {
                var items = PinListParser.Parse(Encoding.UTF8.GetString(data));
                Assert.All(items, item => Assert.NotNull(PinListItem.ParseTarget(item.Target)));
            }
            catch (FormatException error)
            {
                Assert.StartsWith("line ", error.Message);
            }
        }
    }

    private static List<(string, string)> Parse(byte[] bytes) =>
        [.. PinListParser.Parse(Model.TextFileDecoder.Decode(bytes)).Select(item => (item.Target, item.Name))];
}
