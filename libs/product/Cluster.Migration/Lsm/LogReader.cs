using System.Buffers;
using System.Buffers.Binary;

namespace Cluster.Migration.Lsm;

/// <summary>
/// Reads the records of a write-ahead log or manifest. The file consists of blocks of 32 KiB, and a record of chunks that do not cross blocks. There are three kinds
/// of chunk headers: LevelDB's, one with the number of the log, so that old content of a reused file is recognised, and one that also tells up to
/// where the log was synced.
/// </summary>
/// <param name="input">The file.</param>
/// <param name="logNumber">Number of the log; 0 for a manifest.</param>
/// <param name="mustBeComplete">
/// Whether a torn end is an error. A crash tears only the newest log; older ones were completed before the next one began.
/// </param>
internal sealed class LogReader(Stream input, ulong logNumber, bool mustBeComplete)
{
    private const int BlockSize = 32 << 10;
    private const int MaxRecordBytes = 1 << 30;

    private readonly byte[] _block = new byte[BlockSize];
    private readonly uint _log = (uint)logNumber;
    private long _blockStart = -BlockSize;
    private int _length;
    private int _next;
    private bool _ended;

    private enum ChunkState
    {
        Valid,
        EndOfBlock,

        /// <summary>The chunk that a writer appends when it closes a log, or the first one of the file's next use.</summary>
        EndOfLog,
        Invalid,
    }

    private enum Position
    {
        Full = 1,
        First = 2,
        Middle = 3,
        Last = 4,
    }

    /// <summary>Reads the next record.</summary>
    /// <returns>False at the end of the log.</returns>
    /// <exception cref="UnreadableDataException">The log is damaged.</exception>
    public bool TryRead(ArrayBufferWriter<byte> record)
    {
        record.ResetWrittenCount();
        var begun = false;
        while (!_ended)
        {
            var start = _next;
            var state = ReadChunk(out var chunk);
            switch (state)
            {
                case ChunkState.EndOfBlock when NextBlock():
                    continue;
                case ChunkState.EndOfBlock or ChunkState.EndOfLog:
                    _ended = true;
                    return begun ? EndTorn() : false;
                case ChunkState.Invalid:
                    _ended = true;
                    CheckRest(_blockStart + start);
                    return EndTorn();
            }

            if (!begun && chunk.Position is not (Position.Full or Position.First))
                continue; // the end of a record from an earlier use of the file
            if (begun && chunk.Position is Position.Full or Position.First)
                throw new UnreadableDataException("a record of the log has no end");
            if (record.WrittenCount + chunk.Length > MaxRecordBytes)
                throw new UnreadableDataException("a record of the log is too long");
            record.Write(_block.AsSpan(chunk.Offset, chunk.Length));
            if (chunk.Position is Position.Full or Position.Last)
                return true;
            begun = true;
        }

        return false;
    }

    private bool EndTorn() => mustBeComplete ? throw new UnreadableDataException("the log ends in the middle of a record") : false;

    /// <summary>
    /// Distinguishes a write that a crash has interrupted from damage: after damage there are valid chunks that were written later.
    /// </summary>
    private void CheckRest(long invalidOffset)
    {
        while (NextBlock())
        {
            while (ReadChunk(out var chunk) == ChunkState.Valid)
            {
                if (chunk.SyncedThrough is not { } synced || synced > (ulong)invalidOffset)
                    throw new UnreadableDataException($"the log is damaged at byte {invalidOffset}");
            }
        }
    }

    private bool NextBlock()
    {
        if (_length < BlockSize && _blockStart >= 0)
            return false;
        _length = input.ReadAtLeast(_block, BlockSize, throwOnEndOfStream: false);
        _blockStart += BlockSize;
        _next = 0;
        return _length > 0;
    }

    private ChunkState ReadChunk(out Chunk chunk)
    {
        chunk = default;
        var rest = _block.AsSpan(_next, _length - _next);
        if (rest.Length < 7)
            return rest.IsEmpty || _length == BlockSize ? ChunkState.EndOfBlock : ChunkState.Invalid;
        var type = rest[6];
        if (type == 0)
        {
            // The end of a block that is too short for a header is filled with zeros.
            if (rest.Length >= 19 || rest.ContainsAnyExcept((byte)0))
                return ChunkState.Invalid;
            _next = _length;
            return ChunkState.EndOfBlock;
        }

        var header = type switch
        {
            <= 4 => 7,
            <= 8 => 11,
            <= 12 => 19,
            _ => int.MaxValue,
        };
        if (header > rest.Length)
            return ChunkState.Invalid;
        if (header > 7 && BinaryPrimitives.ReadUInt32LittleEndian(rest[7..]) is var log && log != _log)
            return log == _log + 1 ? ChunkState.EndOfLog : ChunkState.Invalid;
        int length = BinaryPrimitives.ReadUInt16LittleEndian(rest[4..]);
        if (header + length > rest.Length || Checksum.Compute(rest[6..(header + length)]) != BinaryPrimitives.ReadUInt32LittleEndian(rest))
            return ChunkState.Invalid;
        chunk = new Chunk((Position)(((type - 1) % 4) + 1), _next + header, length, header == 19 ? BinaryPrimitives.ReadUInt64LittleEndian(rest[11..]) : null);
        _next += header + length;
        return ChunkState.Valid;
    }

    private readonly record struct Chunk(Position Position, int Offset, int Length, ulong? SyncedThrough);
}
