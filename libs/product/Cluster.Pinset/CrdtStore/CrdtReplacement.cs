using Cluster.Model;
using Cluster.Storage;
using Crdt;

namespace Cluster.Pinset.CrdtStore;

/// <summary>
/// Replaces pinset and DAG. The new ones are written beside the present ones and activated by one synced write, so that a crash leaves either the
/// old or the new state complete. Not thread-safe.
/// </summary>
public sealed class CrdtReplacement : IDisposable
{
    private readonly PinReplacement _pins;
    private readonly Database _database;
    private readonly WriteBatch _batch = new();
    private readonly CrdtTransaction _transaction;
    private readonly MerkleCrdt _core;
    private readonly PinProjection _projection = new();
    private readonly UnreadableEntryHandler _unreadable;
    private CrdtOutput _output = new();
    private DagNodeWriter _writer;
    private long _waiting;

    /// <summary>Starts with an empty pinset and DAG; nothing changes until <see cref="Finish"/>.</summary>
    /// <param name="store">The state.</param>
    /// <param name="unreadable">Called for pins that cannot be stored in the set; by default they are an error.</param>
    /// <exception cref="InvalidOperationException">Another replacement is active.</exception>
    public CrdtReplacement(PinStore store, UnreadableEntryHandler? unreadable = null)
    {
        _unreadable = unreadable ?? (static (key, error) => throw new FormatException($"{key}: {error}"));
        _database = store.Database;
        _pins = store.BeginReplacement();
        try
        {
            _transaction = new CrdtTransaction(_database, _batch, _pins.DagKeyPrefix);
            _core = MerkleCrdt.Open(_transaction);
            _writer = new DagNodeWriter(_core, _transaction, _output);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>Pins so far; those still collected are not counted.</summary>
    public ulong Count => _pins.Count;

    /// <summary>Adds a pin; of several with one CID the last stays.</summary>
    public void Add(Pin pin)
    {
        var value = CopiedMarks.Vouch(PinProtobuf.ToBytes(pin));
        _writer.Put(CrdtPinEntry.FromCid(pin.Cid), value);
        _waiting += value.Length;
        if (_waiting > Delta.MaxSize)
            Write();
    }

    /// <summary>Makes the new state the present one, durably. Gives the number of its pins.</summary>
    public ulong Finish()
    {
        Write();
        _pins.Finish();
        return _pins.Count;
    }

    /// <summary>Discards an unfinished replacement.</summary>
    public void Dispose()
    {
        try
        {
            _pins.Dispose();
        }
        finally
        {
            _batch.Dispose();
        }
    }

    private void Write()
    {
        _writer.Flush();
        _projection.Add(_output.Changes);
        _projection.ApplyTo(_pins, _unreadable);
        _database.Write(_batch, Durability.Buffered); // durable with the later synced write of Finish
        _batch.Clear();
        _transaction.Written();
        _output = new CrdtOutput();
        _writer = new DagNodeWriter(_core, _transaction, _output);
        _waiting = 0;
    }
}
