using System.IO.Pipelines;
using Cluster.Consensus.RaftReplication;
using Libp2p;
using Microsoft.AspNetCore.Connections;

namespace Cluster.Consensus.Tests.RaftReplication;

public sealed class RaftPipeTests
{
    [Fact]
    public async Task A_response_to_a_member_that_has_left_counts_as_a_reset()
    {
        var stream = new Pipe();
        await stream.Reader.CompleteAsync(new ConnectionClosedException("The peer closed the connection."));
        var pipe = new RaftPipe(stream.Reader, PipeWriter.Create(stream.Writer.AsStream()));

        await Assert.ThrowsAsync<ConnectionResetException>(() => pipe.Output.WriteAsync(new byte[1]).AsTask());
    }
}
