using System.Diagnostics;
using System.Reflection;
using Libp2p.Muxing;
using Libp2p.Security.Noise;
using Xunit;

namespace Libp2p.Tests;

/// <summary>Nothing is allocated per frame on the data path.</summary>
public sealed class AllocationTests
{
    private const int Frames = 500;
    private const int Rounds = 4;

    /// <summary>Discards writes immediately.</summary>
    private sealed class DiscardingStream : Stream
    {
        public override bool CanRead => false;
        public override bool CanSeek => false;
        public override bool CanWrite => true;
        public override long Length => 0;
        public override long Position { get => 0; set => throw new NotSupportedException(); }

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) => default;

        public override void Write(byte[] buffer, int offset, int count)
        {
        }

        public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public override void Flush()
        {
        }

        public override int Read(byte[] buffer, int offset, int count) => 0;

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();
    }

    [Fact]
    public void Sending_through_yamux_noise_and_a_private_network_allocates_nothing_per_frame()
    {
        using var pnet = new PrivateNetwork.PrivateNetworkStream(new DiscardingStream(), TestHosts.Secret, new byte[24]);
        using var noise = new NoiseStream(pnet, new byte[32], new byte[32]);
        var output = new YamuxSendQueue(noise, TimeProvider.System, e => throw e);
        var payload = new byte[65524];
        void Send()
        {
            for (int i = 0; i < Frames; i++) Assert.True(output.TryAppend(1, payload) > 0);
        }

        Send();
        long perFrame = Enumerable.Range(0, Rounds).Min(_ =>
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            Send();
            return (GC.GetAllocatedBytesForCurrentThread() - before) / Frames;
        });
        // An allocation per frame occurs in every round; one caused by a garbage collection in only one. A frame has 64 KiB; the pool's bookkeeping is
        // small. Without optimisation every asynchronous call allocates an object, which is unrelated to the frame's size.
        bool optimised = typeof(YamuxSendQueue).Assembly.GetCustomAttribute<DebuggableAttribute>()?.IsJITOptimizerDisabled != true;
        Assert.InRange(perFrame, 0, optimised ? 64 : 1024);
    }
}
