namespace Cluster.Compatibility.Tests;

/// <summary>The transcripts of <c>ipfs-cluster-ctl</c> with a peer in Raft mode: it answers as the recorded ones in CRDT mode.</summary>
[Trait("Category", "Slow")]
public sealed class RaftCliTranscriptTests(ITestOutputHelper output)
{
    public static TheoryData<string, int> Transcripts => CliTranscriptTests.Transcripts;

    [Theory]
    [MemberData(nameof(Transcripts))]
    [Trait("Category", "Long")]
    public Task Every_transcript_has_the_recorded_output(string file, int peers) => CliTranscripts.PlayAsync(file, peers, output, "raft");
}
