using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Cluster.Model.Tests;

[Trait("Category", "Golden")]
public class AnswerGoldenTests
{
    private static readonly Dictionary<string, Func<JsonElement, string>> Types = new()
    {
        ["Pin"] = json => Print(ApiJsonReader.ReadPin(json), ApiJsonWriter.Write),
        ["GlobalPinInfo"] = json => Print(ApiJsonReader.ReadGlobalPinInfo(json), ApiJsonWriter.Write),
        ["ID"] = json => Print(ApiJsonReader.ReadPeerInfo(json), ApiJsonWriter.Write),
        ["IPFSID"] = json => Print(ApiJsonReader.ReadIpfsId(json), ApiJsonWriter.Write),
        ["Metric"] = json => Print(ApiJsonReader.ReadMetric(json), ApiJsonWriter.Write),
        ["Alert"] = json => Print(ApiJsonReader.ReadAlert(json), ApiJsonWriter.Write),
        ["RepoGC"] = json => Print(ApiJsonReader.ReadRepoGc(json), ApiJsonWriter.Write),
        ["GlobalRepoGC"] = json => Print(ApiJsonReader.ReadGlobalRepoGc(json), ApiJsonWriter.Write),
        ["ConnectGraph"] = json => Print(ApiJsonReader.ReadConnectGraph(json), ApiJsonWriter.Write),
        ["BandwidthByProtocol"] = json => Print(ApiJsonReader.ReadBandwidth(json), ApiJsonWriter.Write),
        ["AddedOutput"] = json => Print(ApiJsonReader.ReadAddedOutput(json), ApiJsonWriter.Write),
        ["Error"] = json => Print(ApiJsonReader.ReadApiError(json), ApiJsonWriter.Write),
    };

    [Fact]
    public void Every_recorded_response_is_written_again_identically() => Golden.All(
        GoldenFiles.Cases("bytes/msgpack.json", "encode").Where(golden => Types.ContainsKey(Golden.Of(golden, "type")!)),
        golden => Golden.Of(golden, "type")!,
        golden =>
        {
            using var json = JsonDocument.Parse(Golden.Of(golden, "json")!);
            return Golden.Compare(Golden.Of(golden, "json"), Types[Golden.Of(golden, "type")!](json.RootElement));
        });

    private static string Print<T>(T value, Action<IBufferWriter<byte>, T> write) => ApiJsonWriter.ToText(value, write);
}
