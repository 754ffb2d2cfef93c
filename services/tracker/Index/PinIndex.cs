using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using Cluster.Storage;
using Cluster.Tracker.Operations;
using Ipld;

namespace Cluster.Tracker.Index;

/// <summary>Position of the tracker in the changes of the pinset.</summary>
/// <param name="Sequence">Sequence number of the last handled change; 0 for none.</param>
/// <param name="Epoch">Epoch of the pinset that the number belongs to.</param>
/// <param name="Generation">Number of the last snapshot.</param>
public sealed record WatchPosition(ulong Sequence, ReadOnlyMemory<byte> Epoch, uint Generation)
{
    public static WatchPosition Nothing { get; } = new(0, default, 0);

    /// <summary>Run of consensus that sent the number; 0 if it named none.</summary>
    public ulong Run { get; init; }

    /// <summary>Number up to which removals are completed. Stored here before consensus is told.</summary>
    public ulong Confirmed { get; init; }

    /// <summary>The serialized progress of a snapshot that has not ended; else empty.</summary>
    public ReadOnlyMemory<byte> Load { get; init; }

    /// <summary>Whether both are the same place, epoch compared by its bytes.</summary>
    public bool IsSamePosition(WatchPosition other) =>
        Sequence == other.Sequence && Generation == other.Generation && Run == other.Run && Confirmed == other.Confirmed
        && Epoch.Span.SequenceEqual(other.Epoch.Span) && Load.Span.SequenceEqual(other.Load.Span);
}

/// <summary>
/// The index on disk. Changes are collected until <see cref="Commit"/>, which writes them together with the position in the watch, so that both are consistent
/// after a crash. The log is not synced: after a crash of the machine the tracker continues from an older pair and handles the same changes again. Writing is not
/// thread-safe; committed data may be read by any thread.
/// </summary>
public sealed partial class PinIndex : IPinIndex, IDisposable
{
    /// <summary>The format of the rows and keys.</summary>
    public static readonly FormatVersion Format = new("tracker-index", 3) { Migrations = Migrations };

    private const int States = 14;

    private readonly Database _database;
    private readonly WriteBatch _batch = new();
    private readonly Dictionary<Cid, TrackedPin?> _pending = [];
    private readonly ArrayBufferWriter<byte> _row = new(512);
    private readonly long[] _counts = new long[States];
    private DateTimeOffset? _nextRetry;
    private bool _dirty;

    private PinIndex(Database database)
    {
        _database = database;
        ReadOwn();
        ReadPieces();
        _omissions = ReadOmissions();
        _hasCopyTotals = TryReadCopyTotals();
        _nextRetry = FirstRetry();
    }

    /// <inheritdoc/>
    public DateTimeOffset? NextRetry => _nextRetry;

    /// <summary>Position of the last commit.</summary>
    public WatchPosition Position { get; private set; } = WatchPosition.Nothing;

    /// <summary>The peer that the index belongs to; empty if not set.</summary>
    public ReadOnlyMemory<byte> Peer { get; private set; }

    /// <summary>Items of all states.</summary>
    public long Total => _counts.Sum();

    /// <summary>Opens the index in a folder, or creates a new one.</summary>
    /// <exception cref="StorageException">The folder is locked, damaged or of another format; the message says what to do.</exception>
    public static PinIndex Open(string folder)
    {
        var database = Database.Open(folder, new DatabaseOptions
        {
            Format = Format,
            // A tracker is small: most of what it reads it reads in order.
            WriteBufferBytes = 2 << 20,
            BlockCacheBytes = 2 << 20,
            BackgroundJobs = 1,
            MaxWalBytes = 8 << 20,
        });
        try
        {
            return new PinIndex(database);
        }
        catch
        {
            database.Dispose();
            throw;
        }
    }

    /// <inheritdoc/>
    public long Count(TrackedPinState state) => Volatile.Read(ref _counts[(int)state]);

    /// <inheritdoc/>
    public bool TryGet(Cid cid, [NotNullWhen(true)] out TrackedPin? pin) =>
        _pending.TryGetValue(cid, out pin) ? pin is not null : TryGetCommitted(cid, out pin);

    /// <summary>As of the last commit; for any thread.</summary>
    public bool TryGetCommitted(Cid cid, [NotNullWhen(true)] out TrackedPin? pin)
    {
        var length = IndexKeys.Length(cid);
        var buffer = length <= IndexKeys.StackLength ? stackalloc byte[IndexKeys.StackLength] : new byte[length];
        using var value = _database.Get(IndexKeys.Row(buffer, cid));
        pin = value.Found ? TrackedPinCodec.Read(cid, value.Span) : null;
        return pin is not null;
    }

    /// <inheritdoc/>
    public void Replace(TrackedPin? before, TrackedPin? after)
    {
        var cid = (after ?? before)?.Cid ?? default;
        if (!cid.IsDefined)
            return;
        var length = IndexKeys.Length(cid);
        var buffer = length <= IndexKeys.StackLength ? stackalloc byte[IndexKeys.StackLength] : new byte[length];
        if (before is not null && before.State != after?.State)
        {
            _batch.Delete(IndexKeys.InState(buffer, before.State, cid));
            _counts[(int)before.State]--;
        }

        if (before?.RetryAt is { } oldRetry && oldRetry != after?.RetryAt)
            _batch.Delete(IndexKeys.Retry(buffer, oldRetry, cid));
        if (after is null)
        {
            _batch.Delete(IndexKeys.Row(buffer, cid));
        }
        else
        {
            if (before?.State != after.State)
            {
                _batch.Put(IndexKeys.InState(buffer, after.State, cid), default);
                _counts[(int)after.State]++;
            }

            if (after.RetryAt is { } retry && retry != before?.RetryAt)
            {
                _batch.Put(IndexKeys.Retry(buffer, retry, cid), default);
                if (_nextRetry is null || retry < _nextRetry)
                    _nextRetry = retry;
            }

            _row.ResetWrittenCount();
            TrackedPinCodec.Write(after, _row);
            _batch.Put(IndexKeys.Row(buffer, cid), _row.WrittenSpan);
        }

        ReplaceUpdates(cid, before?.NeededVersions ?? [], after?.NeededVersions ?? []);
        ReplaceMark(cid, before?.Spare, after?.Spare);
        ReplaceCopy(buffer, before, after);
        ReplacePiece(cid, after);
        SetSignals(before, after);
        _pending[cid] = after;
        _dirty = true;
    }

    /// <summary>Makes the changes so far durable, with the position that they lead to (null: as it was).</summary>
    public void Commit(WatchPosition? position = null)
    {
        if (position is not null && !position.IsSamePosition(Position))
        {
            if (position.Run != Position.Run || position.Confirmed != Position.Confirmed)
                WriteRun(position);
            if (!position.Load.Span.SequenceEqual(Position.Load.Span))
                _batch.Put("mload"u8, position.Load.Span);
            Position = position;
            _dirty = true;
        }

        if (!_dirty)
            return;
        WriteOwn();
        if (_hasCopyTotals)
            WriteCopyTotals();
        _database.Write(_batch, Durability.Buffered);
        _batch.Clear();
        _pending.Clear();
        _pendingMarks.Clear();
        _pendingHashes.Clear();
        _pendingHeldCopies.Clear();
        _hasPendingUpdates = false;
        if (_pending.Capacity > 8192)
            _pending.TrimExcess();
        _dirty = false;
    }

    /// <summary>Sets the peer that the index belongs to. If it was another one, everything has to be read again.</summary>
    public void SetPeer(ReadOnlySpan<byte> peer)
    {
        if (Peer.Span.SequenceEqual(peer))
            return;
        var other = !Peer.IsEmpty;
        Peer = peer.ToArray();
        _dirty = true;
        Commit(other ? WatchPosition.Nothing with { Generation = Position.Generation } : null);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _batch.Dispose();
        _database.Dispose();
    }

    private void WriteOwn()
    {
        Span<byte> counts = stackalloc byte[States * 8];
        for (var i = 0; i < States; i++)
            BinaryPrimitives.WriteInt64LittleEndian(counts[(i * 8)..], _counts[i]);
        _batch.Put("mcounts"u8, counts);

        Span<byte> position = stackalloc byte[12 + Position.Epoch.Length];
        BinaryPrimitives.WriteUInt64LittleEndian(position, Position.Sequence);
        BinaryPrimitives.WriteUInt32LittleEndian(position[8..], Position.Generation);
        Position.Epoch.Span.CopyTo(position[12..]);
        _batch.Put("mposition"u8, position);
        _batch.Put("mpeer"u8, Peer.Span);
    }

    private void WriteRun(WatchPosition position)
    {
        Span<byte> run = stackalloc byte[16];
        BinaryPrimitives.WriteUInt64LittleEndian(run, position.Run);
        BinaryPrimitives.WriteUInt64LittleEndian(run[8..], position.Confirmed);
        _batch.Put("mrun"u8, run);
    }

    private void ReadOwn()
    {
        using (var counts = _database.Get("mcounts"u8))
        {
            for (var i = 0; counts.Found && i < counts.Span.Length / 8; i++)
                _counts[i] = BinaryPrimitives.ReadInt64LittleEndian(counts.Span[(i * 8)..]);
        }

        using (var position = _database.Get("mposition"u8))
        {
            if (position.Found)
            {
                Position = new WatchPosition(
                    BinaryPrimitives.ReadUInt64LittleEndian(position.Span),
                    position.Span[12..].ToArray(),
                    BinaryPrimitives.ReadUInt32LittleEndian(position.Span[8..]));
            }
        }

        if (_database.GetBytes("mrun"u8) is { } run)
            Position = Position with { Run = BinaryPrimitives.ReadUInt64LittleEndian(run), Confirmed = BinaryPrimitives.ReadUInt64LittleEndian(run.AsSpan(8)) };
        Position = Position with { Load = _database.GetBytes("mload"u8) };
        Peer = _database.GetBytes("mpeer"u8) ?? [];
    }
}
