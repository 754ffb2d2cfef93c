namespace Cluster.Compatibility.Tests;

/// <summary>Replays the transcripts that need several peers.</summary>
[Collection(MultiPeerCollection.Name)]
[Trait("Category", "Golden")]
[Trait("Category", "Slow")]
public sealed class ThreePeerCliTranscriptTests(ITestOutputHelper output)
{
    public static TheoryData<string, int> Transcripts => CliTranscripts.With(static peers => peers > 1);

    [Theory]
    [MemberData(nameof(Transcripts))]
    [Trait("Category", "Long")]
    public Task The_command_line_prints_the_recorded_output(string file, int peers) => CliTranscripts.PlayAsync(file, peers, output);
}
