using System.Text;
using Cluster.Model;
using Cluster.Pinset.Claims;
using Cluster.Pinset.Journal;
using Cluster.Pinset.Records;
using Cluster.Pinset.SystemRecords;
using Crdt;

namespace Cluster.Pinset.CrdtStore;

/// <summary>
/// The rule that no automatic write undoes a user's. The set merges as in v1.1.6, where the highest addition wins. The pinset shows the
/// highest that is, or is based on, the best user's addition. A key where the two differ is a conflict until a correcting write ends it.
/// A strengthening is the best addition only if <see cref="StrengtheningRule"/> lets it replace those below. For one transaction. Not
/// thread-safe.
/// </summary>
/// <param name="set">The set.</param>
/// <param name="pins">The pinset before the changes that are resolved. Without it, the stored values count as the pins.</param>
public sealed class AutomaticWrites(ICrdtTransaction set, PinTransaction? pins = null)
{
    /// <summary>First byte of the rows that name conflicts; the key follows. A row may outlast its conflict.</summary>
    public const byte ConflictPrefix = (byte)'C';

    /// <summary>Earlier additions that one write removes at most, so that it fits into a node.</summary>
    private const int MaxReplaced = 256;

    private readonly AdditionReader _additions = new(set);

    /// <summary>Whether <see cref="Put"/> removes earlier additions. v1.1.6 unpins at every tombstone, so not beside it.</summary>
    public bool ReplacesAdditions { get; init; }

    /// <summary>Whether this transaction has recorded a conflict.</summary>
    public bool FoundConflict { get; private set; }

    /// <summary>Returns the value that the pinset shows for a key; null for no pin.</summary>
    public byte[]? GetVisible(string key)
    {
        var winner = MerkleCrdt.Get(set, key);
        return MayBeHidden(winner) ? Select(key)?.Value : winner;
    }

    /// <summary>Returns whether peers that know only the merge show something else for a key.</summary>
    public bool IsInConflict(string key) => !GetVisible(key).AsSpan().SequenceEqual(MerkleCrdt.Get(set, key));

    /// <summary>Returns whether a merged write of a key replaces, or is based on, a write that has not arrived.</summary>
    public bool LacksEarlierWrite(string key) => MerkleCrdt.HasUnmatchedTombstone(set, key)
        || _additions.Read(key).Any(each => !IsByUser(each) && _additions.IsAwaited(key, GetBase(each)));

    /// <summary>Returns the visible value of a key whose additions have changed, and records a conflict.</summary>
    public byte[]? Resolve(string key)
    {
        var visible = GetVisible(key);
        if (!visible.AsSpan().SequenceEqual(MerkleCrdt.Get(set, key)))
        {
            set.Put([ConflictPrefix, .. Encoding.UTF8.GetBytes(key)], []);
            FoundConflict = true;
        }

        return visible;
    }

    /// <summary>
    /// Returns the administrator's claim for a key: the highest plain addition that was not written for requests alone, joined with those
    /// below it if it says so.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="visible">The result of <see cref="GetVisible"/>.</param>
    public Pin? FindOwn(string key, ReadOnlySpan<byte> visible)
    {
        // Nodes arrive out of order. Until its base is merged, an automatic write is all that is known of that base.
        if (BasedOnCodec.Read(visible) is { } basedOn && _additions.IsAwaited(key, basedOn))
            return ReadOwn(key, visible);
        var plain = _additions.Read(key).Where(each => IsByUser(each) && !StrengtheningCodec.IsStrengthening(each.Value));
        var claims = new Stack<(Pin Pin, ClaimJoin Join)>();
        foreach (var addition in plain.OrderDescending(Addition.Rank))
        {
            if (ReadOwn(key, addition.Value) is not { } claim)
                continue;
            claims.Push((claim, JoinCodec.Read(addition.Value)));
            if (claims.Peek().Join == ClaimJoin.None)
                break;
        }

        return claims.Aggregate((Pin?)null, static (below, next) => JoinRule.Join(next.Pin, next.Join, below));
    }

    /// <summary>Turns changes of the set, from an index on, into changes of the visible values.</summary>
    public void Resolve(CrdtOutput output, int start = 0)
    {
        Dictionary<string, int>? counts = null;
        for (var i = start; i < output.Changes.Count; i++)
        {
            if (output.Changes[i].Value is { } value && MayBeHidden(value.Span) && !IsVisibleStrengthening(output.Changes[i], value.Span))
                output.Changes[i] = CreateChange(output.Changes[i].Key);
        }

        foreach (var key in output.Outranked.Distinct())
        {
            // Below a winner that is no claim itself or that joins others, the new addition may change the administrator's claim.
            if (MerkleCrdt.Get(set, key) is { } winner
                && (MayBeHidden(winner) || CopiedMarks.MayBeMarked(winner) || JoinCodec.Read(winner) != ClaimJoin.None))
            {
                output.Changes.Add(CreateChange(key));
            }
        }

        output.Outranked.Clear();

        // Popular content has an addition for each request. A new highest one need only be compared with the visible pin.
        bool IsVisibleStrengthening(KeyChange change, ReadOnlySpan<byte> value)
        {
            if (change.Restored || BasedOnCodec.Read(value) is not null)
                return false;
            if (!change.Existed)
                return true;
            counts ??= output.Changes.Skip(start).CountBy(each => each.Key).ToDictionary();
            return counts[change.Key] == 1 && CrdtPinEntry.TryRead(change.Key, value, out var cid, out var strengthening, out _)
                && pins?.Find(cid) is { } visible && StrengtheningRule.MayReplace(strengthening!, ClaimRule.GetStored(visible));
        }
    }

    /// <summary>
    /// Writes a value. A user's pin replaces all earlier additions, a strengthening the earlier ones and what is based on them, and an
    /// automatic write those with its base.
    /// </summary>
    public void Put(string key, ReadOnlyMemory<byte> value, DagNodeWriter nodes)
    {
        if (!ReplacesAdditions)
        {
            nodes.Put(key, value);
            return;
        }

        var earlier = _additions.Read(key);
        if (BasedOnCodec.Read(value.Span) is { } basedOn)
        {
            earlier = earlier.Where(each => BasedOnCodec.Read(each.Value)?.Id == basedOn.Id);
        }
        else if (StrengtheningCodec.IsStrengthening(value.Span))
        {
            var strengthenings = earlier.Where(each => StrengtheningCodec.IsStrengthening(each.Value)).Take(MaxReplaced)
                .Select(each => each.Node).ToHashSet();
            earlier = earlier.Where(each => strengthenings.Contains(GetBase(each).Id));
        }

        nodes.Replace(key, value, earlier.Take(MaxReplaced).Select(each => new NodeRef(each.Node, each.Stamp)));
    }

    /// <summary>
    /// Writes a pin that is there for requests alone in place of the administrator's claim. Every earlier plain addition is removed, also
    /// beside v1.1.6, because the highest of them would otherwise be that claim.
    /// </summary>
    public void Withdraw(string key, ReadOnlyMemory<byte> value, DagNodeWriter nodes)
    {
        var claims = _additions.Read(key).Where(each => IsByUser(each) && !StrengtheningCodec.IsStrengthening(each.Value));
        nodes.Replace(key, value, claims.Select(each => new NodeRef(each.Node, each.Stamp)));
    }

    /// <summary>Writes new allocations if the present pin is the expected one. Earlier writes of the key must be in the pinset.</summary>
    public bool TryReallocate(AllocationChange change, DagNodeWriter nodes)
    {
        var key = CrdtPinEntry.FromCid(change.Cid);
        var present = pins?.Find(change.Cid);
        if (pins is null && GetVisible(key) is { } value)
            CrdtPinEntry.TryRead(key, value, out _, out present, out _);
        return change.ApplyTo(present) is { } pin && TryRewrite(pin, nodes);
    }

    /// <summary>
    /// Writes a pin or a system record as an automatic write, which ends with its base. Returns false if its key is gone.
    /// </summary>
    public bool TryRewrite(Pin pin, DagNodeWriter nodes)
    {
        var key = CrdtPinEntry.FromCid(pin.Cid);
        if (Select(key) is not { } visible)
            return false;

        // A peer that catches up merges this write before its base, and takes the author of the pin from it.
        var keyId = PinProtobuf.TryParse(visible.Value, out var written, out _) && written!.Author == pin.Author
            ? KeyAttribution.ReadValue(visible.Value)
            : null;
        Put(key, BasedOnCodec.Write(KeyAttribution.AddToValue(PinProtobuf.ToBytes(pin), keyId), visible.Base), nodes);
        return true;
    }

    /// <summary>Ends a conflict: writes the visible value again, or removes the automatic writes that are left of a pin.</summary>
    /// <returns>False while the winner is above the heads, because its older changes are still to come.</returns>
    public bool TryCorrect(string key, MerkleCrdt core, DagNodeWriter nodes)
    {
        // No tombstones beside a surviving addition: v1.1.6 unpins at every tombstone.
        if (Select(key) is not { } visible)
            nodes.Remove(key);
        else if (core.MaxHeight >= MerkleCrdt.GetPriority(set, key))
            nodes.Put(key, BasedOnCodec.Write(visible.Value, visible.Base));
        else
            return false;
        return true;
    }

    /// <summary>Writes a user's unpin. It also covers the additions that the user has seen only through automatic writes.</summary>
    public void Unpin(string key, MerkleCrdt core, DagNodeWriter nodes, string note = "")
    {
        NodeRef[] awaited = (core.Missing.Count > 0 || core.IsMergingState) && BasedOnCodec.Read(MerkleCrdt.Get(set, key)) is not null
            ? [.. _additions.Read(key).Select(GetBase).Where(node => _additions.IsAwaited(key, node))]
            : [];
        nodes.Remove(key, note);
        foreach (var node in awaited)
            nodes.Remove(DeltaTombstone.Create(key, node) with { Note = note });
    }

    /// <summary>Returns whether a value is a strengthening or an automatic write.</summary>
    internal static bool MayBeHidden(ReadOnlySpan<byte> winner) =>
        StrengtheningCodec.IsStrengthening(winner) || BasedOnCodec.Read(winner) is not null;

    private static Pin? ReadOwn(string key, ReadOnlySpan<byte> value) =>
        CrdtPinEntry.TryRead(key, value, out _, out var pin, out _) ? ClaimRule.ReadOwn(pin!) : null;

    private static Addition? SelectBest(IEnumerable<Addition> additions)
    {
        // A pin replaces all below it, so only the holds above the highest one are compared.
        var byUsers = additions.Where(IsByUser);
        var pin = byUsers.Where(each => !StrengtheningCodec.IsStrengthening(each.Value)).Max(Addition.Rank);
        var strengthenings = byUsers.Where(each => pin is null || Addition.Rank.Compare(each, pin) > 0).Order(Addition.Rank);
        return strengthenings.Aggregate(pin, static (best, next) => MayReplace(next, best) ? next : best);
    }

    private static bool MayReplace(Addition next, Addition? best) =>
        best is null || !PinProtobuf.TryParse(next.Value, out var strengthening, out _)
        || !PinProtobuf.TryParse(best.Value, out var other, out _) || StrengtheningRule.MayReplace(strengthening!, other!);

    private static NodeRef GetBase(Addition addition) => BasedOnCodec.Read(addition.Value) ?? new(addition.Node, addition.Stamp);

    private static bool IsByUser(Addition addition) => BasedOnCodec.Read(addition.Value) is null;

    // As a restored value, it is reported to watchers only if it differs from the stored pin.
    private KeyChange CreateChange(string key) => Resolve(key) is { } value
        ? new(key, value, Existed: true, Restored: true)
        : new(key, Value: default, Existed: true, Restored: false);

    private (byte[] Value, NodeRef Base)? Select(string key)
    {
        if (MerkleCrdt.Get(set, key) is not { } winner)
            return null;
        var additions = _additions.Read(key);
        if (!MayBeHidden(winner))
            return additions.Where(IsByUser).Max(Addition.Rank) is { } top ? (winner, GetBase(top)) : null;

        var best = SelectBest(additions);
        var visible = additions.Where(each => GetBase(each).Id == best?.Node || IsAheadOfBase(each)).Max(Addition.Rank);
        return visible is null ? null : (visible.Value, GetBase(visible));

        // Nodes arrive out of order, and a base that is not merged yet may be the best. It may be a strengthening, so the same rule
        // applies.
        bool IsAheadOfBase(Addition each) => !IsByUser(each) && _additions.IsAwaited(key, GetBase(each)) && MayReplace(each, best);
    }
}
