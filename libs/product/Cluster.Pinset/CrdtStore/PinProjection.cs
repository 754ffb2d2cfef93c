using System.Runtime.InteropServices;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Claims;
using Cluster.Pinset.Journal;
using Cluster.Pinset.SystemRecords;
using Crdt;
using Ipld;

namespace Cluster.Pinset.CrdtStore;

/// <summary>Handles an entry of the set that is not a valid pin, or has a newer format.</summary>
/// <param name="key">Its key.</param>
/// <param name="error">The error.</param>
public delegate void UnreadableEntryHandler(string key, string error);

/// <summary>
/// What changes of the replicated set mean for the pinset. Of several changes of one key in a transaction the last one counts. The
/// pinset follows from the set alone: an entry that is no pin has none, also where a readable one was before, so that all replicas agree.
/// </summary>
public sealed class PinProjection
{
    private readonly Dictionary<string, Outcome> _outcomes = new(StringComparer.Ordinal);

    /// <summary>Adds changes from an index on, in order. <see cref="AutomaticWrites"/> must have resolved them.</summary>
    public void Add(IReadOnlyList<KeyChange> changes, int start = 0)
    {
        for (var i = start; i < changes.Count; i++)
        {
            var change = changes[i];
            ref var outcome = ref CollectionsMarshal.GetValueRefOrAddDefault(_outcomes, change.Key, out var isRepeated);
            // A removal that uncovered an older addition is not reported, unless another change came before it.
            outcome = new Outcome(change.Value, outcome.IsNews || (change.Value is not null && !change.Restored), change.Note is { Length: > 0 } ? change.Note : outcome.Note)
            {
                IsSoleAddition = !isRepeated && !change.Restored,
                Existed = change.Existed,
            };
        }
    }

    /// <summary>Applies the collected changes to a transaction and clears them.</summary>
    /// <param name="transaction">The pinset's transaction, the one in which the set was changed.</param>
    /// <param name="unreadable">Called for entries that are not valid pins.</param>
    /// <param name="writes">The set, in which the administrators' claims are looked up; null to read them from the visible values.</param>
    /// <param name="applied">Receives the applied changes in order: a CID and whether it is pinned now; or null.</param>
    public void ApplyTo(PinTransaction transaction, UnreadableEntryHandler unreadable, AutomaticWrites? writes = null, ICollection<(Cid Cid, bool Pinned)>? applied = null)
    {
        List<(Cid, string?)>? removed = null;
        foreach (var (key, outcome) in _outcomes)
        {
            Cid cid;
            if (outcome.Value is { } value)
            {
                if (CrdtPinEntry.TryRead(key, value.Span, out cid, out var pin, out var error))
                {
                    transaction.KeyId = KeyAttribution.ReadValue(value.Span);
                    if (Put(transaction, key, outcome, pin!, writes))
                        applied?.Add((cid, true));
                    continue;
                }

                unreadable(key, error);
                if (!cid.IsDefined)
                    continue;
            }
            else if (!CrdtPinEntry.TryParse(key, out cid))
            {
                continue;
            }

            (removed ??= []).Add((cid, outcome.Note));
        }

        // A node has its removals first, but trackers must learn of a new version before the old one goes.
        foreach (var (cid, note) in CollectionsMarshal.AsSpan(removed))
        {
            (var remover, transaction.KeyId) = KeyAttribution.ParseNote(note);
            if (transaction.Remove(cid, remover))
                applied?.Add((cid, false));
        }

        _outcomes.Clear();
    }

    /// <summary>Applies the collected changes to a replacement and clears them.</summary>
    public void ApplyTo(PinReplacement replacement, UnreadableEntryHandler unreadable)
    {
        foreach (var (key, outcome) in _outcomes)
        {
            if (outcome.Value is not { } value)
                continue;
            if (CrdtPinEntry.TryRead(key, value.Span, out _, out var pin, out var error))
                replacement.Add(pin!);
            else
                unreadable(key, error);
        }

        _outcomes.Clear();
    }

    /// <summary>Clears the collected changes after a failed transaction.</summary>
    public void Clear() => _outcomes.Clear();

    /// <summary>Writes the visible value of a key with the administrator's claim. Returns false if it was there already.</summary>
    private static bool Put(PinTransaction transaction, string key, in Outcome outcome, Pin pin, AutomaticWrites? writes)
    {
        var value = outcome.Value!.Value.Span;
        var isClaim = !AutomaticWrites.MayBeHidden(value) && !RequestedContent.IsOwned(pin);
        var joined = isClaim ? FindJoined(transaction, key, outcome, pin, writes) : null;
        if (isClaim && outcome.IsNews && joined is null)
        {
            transaction.Put(pin);
            return true;
        }

        // Popular content has an addition for each request. One more hold leaves the claim as it is, so they need not be read.
        var own = isClaim || writes is null || SystemRecordKinds.IsRecord(pin.Cid.Bytes) ? joined ?? ClaimRule.ReadOwn(pin)
            : !(outcome.IsSoleAddition && StrengtheningCodec.IsStrengthening(value)) ? writes.FindOwn(key, value)
            : outcome.Existed && transaction.Find(pin.Cid) is { } shown ? ClaimRule.GetOwn(shown)
            : null;

        // An automatic write can clear the source of an update. Computing the pin from the claim must not bring that back.
        if (own is { Options.PinUpdate.IsDefined: true } && !pin.Options.PinUpdate.IsDefined)
            own = own with { Options = own.Options with { PinUpdate = default } };

        // What survived a removal may be what was there anyway.
        if (!outcome.IsNews)
            return transaction.PutIfChanged(pin, own);
        transaction.Put(pin, own);
        return true;
    }

    /// <summary>Returns the claim that a plain write makes together with those below it; null if they add nothing to it.</summary>
    private static Pin? FindJoined(PinTransaction transaction, string key, in Outcome outcome, Pin pin, AutomaticWrites? writes)
    {
        var value = outcome.Value!.Value.Span;
        var join = JoinCodec.Read(value);
        if (join == ClaimJoin.None || writes is null || outcome is { IsSoleAddition: true, Existed: false })
            return null;

        // Content that is uploaded again and again has an addition for each time. The pinset shows their sum, so they need not be read.
        var below = outcome.IsSoleAddition && transaction.Find(pin.Cid) is { } shown
            ? ClaimRule.GetOwn(shown)
            : writes.FindOwn(key, value);
        var claim = ClaimRule.ReadOwn(pin)!;
        var joined = JoinRule.Join(claim, join, below);
        return ReferenceEquals(joined, claim) ? null : joined;
    }

    private readonly record struct Outcome(ReadOnlyMemory<byte>? Value, bool IsNews, string? Note)
    {
        /// <summary>Whether the only change of the key is a new highest addition.</summary>
        public bool IsSoleAddition { get; init; }

        /// <summary>Whether the key had a value before its last change.</summary>
        public bool Existed { get; init; }
    }
}
