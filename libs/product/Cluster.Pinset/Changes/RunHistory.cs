using System.Buffers.Binary;
using System.Security.Cryptography;
using Cluster.Pinset.Keys;
using Cluster.Storage;

namespace Cluster.Pinset.Changes;

/// <summary>
/// The last runs of a pinset; one begins whenever it is opened. A pinset restored from a backup keeps its epoch and gives numbers a second
/// time, but in another run. So run and number together name a change. Immutable.
/// </summary>
public sealed class RunHistory
{
    private const int MaxRuns = 256;
    private const int RunBytes = 2 * sizeof(ulong);

    private readonly List<(ulong Id, ulong Start)> _runs = [];

    /// <summary>Reads the earlier runs and begins a new one after the change with a number.</summary>
    internal RunHistory(Database database, ulong sequence)
    {
        // Run 0 stands for all that releases without runs have written.
        ReadOnlySpan<byte> earlier = database.GetBytes(StateKeys.Runs) ?? new byte[RunBytes];
        Span<byte> bytes = [.. earlier[(earlier.Length < MaxRuns * RunBytes ? 0 : RunBytes)..], .. new byte[RunBytes]];
        var run = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(RunBytes)) & long.MaxValue;
        BinaryPrimitives.WriteInt64LittleEndian(bytes[^RunBytes..], Math.Max(1, run));
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[^sizeof(ulong)..], sequence);
        if (!database.IsReadOnly)
            database.Put(StateKeys.Runs, bytes, Durability.Synced);
        for (; !bytes.IsEmpty; bytes = bytes[RunBytes..])
            _runs.Add((BinaryPrimitives.ReadUInt64LittleEndian(bytes), BinaryPrimitives.ReadUInt64LittleEndian(bytes[sizeof(ulong)..])));
    }

    /// <summary>ID of the present run.</summary>
    public ulong Current => _runs[^1].Id;

    /// <summary>Number of the last change before the present run.</summary>
    public ulong CurrentStart => _runs[^1].Start;

    /// <summary>Number of the last change before the recorded runs.</summary>
    internal ulong FirstStart => _runs[1].Start;

    /// <summary>Returns whether the pinset has all changes that a watcher saw in a run, up to a number.</summary>
    public bool Contains(ulong run, ulong sequence)
    {
        var index = _runs.FindIndex(known => known.Id == run);
        return index >= 0 && (index == _runs.Count - 1 || sequence <= _runs[index + 1].Start);
    }
}
