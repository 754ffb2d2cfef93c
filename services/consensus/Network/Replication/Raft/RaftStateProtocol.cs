using System.Buffers;
using System.Buffers.Binary;
using Cluster.Pinset;
using Cluster.Pinset.RaftStore;
using Cluster.Pinset.Records;
using Libp2p;
using Libp2p.Transfers;

namespace Cluster.Consensus.RaftReplication;

/// <summary>
/// Client and server of <c>/cluster-micro/raft-state/1.0.0</c>: sends the whole state to a peer that lags further than the log reaches. Opening the stream is the
/// request. The response is a frame with the index of the last entry in the state and the last write of each peer, frames of pins, and an empty frame. The
/// client closes the stream when it has installed the state: until then the server keeps the entries that follow.
/// </summary>
internal sealed class RaftStateProtocol : IDisposable
{
    /// <summary>Name of the protocol, spoken by peers of this program.</summary>
    internal const string Protocol = "/cluster-micro/raft-state/1.0.0";

    private const int FrameBytes = 64 << 10;

    /// <summary>A frame and a pin of the greatest size.</summary>
    private const int MaxFrameBytes = 4 << 20;

    /// <summary>Time for which a fetched state waits to be installed before the sender may shorten its log.</summary>
    private static readonly TimeSpan InstallTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Time for which the log stays whole after a peer has installed a state.</summary>
    private static readonly TimeSpan TrimDelay = TimeSpan.FromSeconds(5);

    private readonly Libp2pHost _host;
    private readonly PinStore _store;
    private readonly RaftStateMachine _state;

    internal RaftStateProtocol(Libp2pHost host, PinStore store, RaftStateMachine state)
    {
        _host = host;
        _store = store;
        _state = state;
        host.Handle(Protocol, SendAsync, maxInboundPerPeer: 2);
    }

    /// <summary>Counts the frames that are received.</summary>
    internal RaftProgress? Progress { get; init; }

    /// <inheritdoc/>
    public void Dispose() => _host.RemoveHandler(Protocol);

    /// <summary>Fetches the state of a peer into a replacement of the present one and offers it to the installer; ends when it was installed.</summary>
    internal async Task FetchAsync(PeerId peer, CancellationToken cancellationToken)
    {
        await using var stream = await _host.NewStreamAsync(peer, Protocol, cancellationToken);
        using var watch = stream.Watch(cancellationToken);
        if (await ReadFrameAsync(stream, watch) is not { Length: >= 8 } header)
            throw new IOException("the peer sent no state");
        var writes = ParseWrites(header.AsSpan(8));

        // An installed pinset unpins what it lacks. This check also holds for a sender of an earlier version, which reports no identity.
        if (RaftIdentityRows.FromWrites(writes).ConflictsWith(_state.Identity))
            throw new IOException("it is the pinset of another Raft cluster");
        var applied = BinaryPrimitives.ReadInt64LittleEndian(header);
        _state.ThrowIfForkedFrom(applied, writes);
        var replacement = _store.BeginReplacement();
        FetchedState? fetched = null;
        try
        {
            while (true)
            {
                var frame = await ReadFrameAsync(stream, watch) ?? throw new IOException("the state ends early");
                if (frame.Length == 0)
                    break;
                for (var at = 0; at < frame.Length;)
                {
                    var length = at + 4 <= frame.Length ? BinaryPrimitives.ReadInt32LittleEndian(frame.AsSpan(at)) : -1;
                    if (length < 0 || length > frame.Length - at - 4)
                        throw new FormatException("a pin of the state is cut off");
                    replacement.Add(PinRecord.Read(frame.AsSpan(at + 4, length)));
                    at += 4 + length;
                }
            }

            fetched = new FetchedState(replacement, applied, writes);
        }
        finally
        {
            if (fetched is null)
                replacement.Dispose();
        }

        _state.Installer.Offer(fetched);
        try
        {
            await fetched.Gone.WaitAsync(InstallTimeout, _host.Options.Time, cancellationToken);
        }
        catch (TimeoutException)
        {
            // It stays on offer: if the log has moved on, another one is fetched.
        }
    }

    private async Task<byte[]?> ReadFrameAsync(PeerStream stream, TransferWatch watch)
    {
        try
        {
            watch.Resume();
            var frame = await stream.Input.ReadFrameBytesAsync(MaxFrameBytes, watch.Token);
            watch.Suspend();
            Progress?.Add(frame?.Length ?? 0);
            return frame;
        }
        catch (OperationCanceledException) when (watch.HasFailed)
        {
            throw watch.ToException();
        }
    }

    private static List<KeyValuePair<PeerId, RaftWriteId>> ParseWrites(ReadOnlySpan<byte> bytes)
    {
        var writes = new List<KeyValuePair<PeerId, RaftWriteId>>();
        while (bytes.Length > 0)
        {
            if (bytes.Length < 17 + bytes[0] || !PeerId.TryFromBytes(bytes.Slice(1, bytes[0]), out var peer, out _))
                throw new FormatException("the header of the state is damaged");
            var id = bytes[(1 + bytes[0])..];
            writes.Add(new(peer, new RaftWriteId(BinaryPrimitives.ReadUInt64LittleEndian(id), BinaryPrimitives.ReadUInt64LittleEndian(id[8..]))));
            bytes = id[16..];
        }

        return writes;
    }

    private async Task SendAsync(PeerStream stream, CancellationToken cancellationToken)
    {
        _state.RetainLog();
        try
        {
            using var watch = stream.Watch(cancellationToken);
            using (var snapshot = _store.CreateSnapshot())
            {
                stream.Output.WriteFrame(CreateHeader(snapshot));
                await SendPinsAsync(stream, snapshot, watch.Token);
            }

            stream.Output.WriteFrame([]);
            await stream.Output.FlushAsync(watch.Token);

            // The end of the peer's side says that it needs the entries that follow, and no longer this state.
            await stream.Input.ReadAsync(watch.Token);

            // The peer has not received those entries yet. Trimmed now, they would make it fetch one state after the other.
            await Task.Delay(TrimDelay, _host.Options.Time, cancellationToken);
        }
        finally
        {
            _state.ReleaseLog();
        }
    }

    private static async Task SendPinsAsync(PeerStream stream, StateSnapshot snapshot, CancellationToken cancellationToken)
    {
        var frame = new ArrayBufferWriter<byte>(FrameBytes + 4096);
        using (var pins = snapshot.List())
        {
            while (pins.MoveNext())
            {
                Append(frame, pins.Record);
                if (frame.WrittenCount >= FrameBytes)
                    await FlushAsync();
            }
        }

        using (var records = snapshot.ListSystemRecords())
        {
            while (records.MoveNext())
            {
                Append(frame, records.Record);
                if (frame.WrittenCount >= FrameBytes)
                    await FlushAsync();
            }
        }

        if (frame.WrittenCount > 0)
            await FlushAsync();

        async Task FlushAsync()
        {
            stream.Output.WriteFrame(frame.WrittenSpan);
            await stream.Output.FlushAsync(cancellationToken);
            frame.ResetWrittenCount();
        }
    }

    private static void Append(ArrayBufferWriter<byte> frame, ReadOnlySpan<byte> record)
    {
        var target = frame.GetSpan(4 + record.Length);
        BinaryPrimitives.WriteInt32LittleEndian(target, record.Length);
        record.CopyTo(target[4..]);
        frame.Advance(4 + record.Length);
    }

    private static byte[] CreateHeader(StateSnapshot snapshot)
    {
        var header = new List<byte>(BitConverter.GetBytes(RaftStateRows.ReadPosition(snapshot).Applied));
        foreach (var (peer, write) in RaftStateRows.ReadLastWrites(snapshot))
        {
            header.Add((byte)peer.Bytes.Length);
            header.AddRange(peer.Bytes);
            header.AddRange(BitConverter.GetBytes(write.Session));
            header.AddRange(BitConverter.GetBytes(write.Number));
        }

        return [.. header];
    }
}
