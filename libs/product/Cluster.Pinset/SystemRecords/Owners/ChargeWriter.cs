using System.Text;
using Cluster.Model.PinningService;
using Cluster.Pinset.Claims;
using Cluster.Pinset.Keys;
using Cluster.Storage;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>Collects the changes of charges in one batch, and applies <see cref="SharedCharge"/> at its end. Not thread-safe.</summary>
internal sealed class ChargeWriter(Database database, WriteBatch batch, byte generation)
{
    private readonly KeyBuilder _key = new();
    private readonly Dictionary<(Cid Content, string Owner), (ContentCharge Before, ContentCharge After)> _charges = [];

    /// <summary>Adds a request to the charge for its content.</summary>
    /// <param name="request">The request.</param>
    /// <param name="tally">The tally of the content, which has its size.</param>
    /// <param name="isNewContent">Whether the content is known to have no stored charge, which saves a read.</param>
    public void Add(PinningRequest request, RequestTally tally, bool isNewContent)
    {
        var (before, after) = Get(request.Cid, request.Owner, isNewContent);
        var known = tally.IsSizeFinal ? tally.Size : Math.Max(tally.Size, request.RetainedSize);
        var uploaded = Math.Max(after.UploadedBytes, request.Size);
        after = new(after.Requests + 1, uploaded, Math.Max(after.WholeBytes, Math.Max(uploaded, known)))
        {
            // The request knows nothing of what this peer has measured.
            Lineage = after.Comparison is null ? SharedCharge.Choose(after.Lineage, request.Lineage) : after.Lineage,
            Comparison = after.Comparison,
        };
        _charges[(request.Cid, request.Owner)] = (before, after);
    }

    public void Remove(PinningRequest request)
    {
        var (before, after) = Get(request.Cid, request.Owner);
        _charges[(request.Cid, request.Owner)] = (before, after with { Requests = after.Requests - 1 });
    }

    /// <summary>Charges a measured size to every user who keeps the content. At most once for each content.</summary>
    public void Measure(Cid content, long size, bool isFinal)
    {
        var prefix = _key.BeginCharges(generation, content).Span.ToArray();
        using var rows = database.CreateCursor(CursorRange.Prefix(prefix));
        while (rows.MoveNext())
        {
            var charge = ContentCharge.Parse(rows.Value);
            var measured = charge with { Bytes = Math.Max(size, isFinal ? charge.UploadedBytes : charge.WholeBytes), SharedBytes = 0 };
            _charges[(content, Encoding.UTF8.GetString(rows.Key[prefix.Length..]))] = (charge, measured);
        }
    }

    /// <summary>Lets a user pay for a content only what it adds to an ancestor, unless the user has given the content up.</summary>
    public void Compare(Cid content, string owner, Comparison comparison)
    {
        var (before, after) = Get(content, owner);
        if (after.Lineage is not { } lineage)
            return;
        if (comparison.IsFinal)
            lineage = SharedCharge.Tighten(lineage, new(comparison.Ancestor, comparison.AddedBytes), cid => Get(cid, owner).After);
        _charges[(content, owner)] = (before, after with { Lineage = lineage, Comparison = comparison });
    }

    /// <summary>Adds the charges to the batch, and returns the change of each owner's bytes.</summary>
    public Dictionary<string, long> Finish()
    {
        IncludeDescendants();
        var growth = new Dictionary<string, long>();
        foreach (var ((content, owner), (before, changed)) in _charges)
        {
            var after = changed.Requests <= 0 ? default : changed.Lineage is null ? changed : Share(changed, owner);
            after.Write(batch, ContentCharge.GetKey(_key, generation, content, owner));
            if (before.Lineage != after.Lineage)
                WriteDescendantRows(content, owner, before.Lineage, after.Lineage);
            if ((before.Lineage ?? after.Lineage) is not null)
                WriteComparisonRow(content, owner, after);
            growth[owner] = growth.GetValueOrDefault(owner) + after.Bytes - before.Bytes;
        }

        return growth;
    }

    private static bool AffectsDescendants(ContentCharge before, ContentCharge after) =>
        (before.Requests > 0) != (after.Requests > 0) || before.Generation != after.Generation
        || (before.UploadedBytes == 0 && (after.UploadedBytes > 0 || before.WholeBytes != after.WholeBytes));

    private ContentCharge Share(ContentCharge charge, string owner)
    {
        var cost = SharedCharge.GetCost(charge.WholeBytes, charge.Lineage, ancestor => Get(ancestor, owner).After);

        // The fetch goes on after the comparison, but it cannot share more than the ancestor has.
        if (charge.Comparison is { IsFinal: false } running && Get(running.Ancestor, owner).After is { Requests: > 0 } kept
            && kept.Generation < charge.Generation)
        {
            cost = Math.Min(cost, Math.Max(running.AddedBytes, charge.WholeBytes - kept.WholeBytes));
        }

        return charge with { Bytes = cost, SharedBytes = charge.WholeBytes - cost };
    }

    private void WriteComparisonRow(Cid content, string owner, ContentCharge charge)
    {
        if (SharedCharge.FindAncestorToCompare(charge, cid => Get(cid, owner).After).IsDefined)
            batch.Put(_key.GetComparison(generation, content, owner), default);
        else
            batch.Delete(_key.GetComparison(generation, content, owner));
    }

    /// <summary>Adds the contents whose cost may change because an ancestor has come, has gone or was measured.</summary>
    private void IncludeDescendants()
    {
        var ancestors = _charges.Where(static each => AffectsDescendants(each.Value.Before, each.Value.After))
            .ToLookup(static each => each.Key.Owner, static each => each.Key.Content);
        foreach (var owned in ancestors)
        {
            // Most owners share no charge, and a batch of their pins then costs only this one read.
            using var rows = database.CreateCursor(CursorRange.Prefix(_key.BeginDescendants(generation, owned.Key).Span));
            if (!rows.MoveNext())
                continue;
            foreach (var ancestor in owned)
            {
                var prefix = BeginRows(owned.Key, ancestor).Span.ToArray();
                for (var found = rows.Seek(prefix); found && rows.Key.StartsWith(prefix); found = rows.MoveNext())
                {
                    var descendant = Cid.FromBytes(rows.Key[prefix.Length..]);
                    _charges[(descendant, owned.Key)] = Get(descendant, owned.Key);
                }
            }
        }
    }

    private void WriteDescendantRows(Cid content, string owner, Lineage? before, Lineage? after)
    {
        foreach (var ancestor in before?.Ancestors ?? [])
            batch.Delete(BeginRows(owner, ancestor.Cid).Add(content.Bytes).Span);
        foreach (var ancestor in after?.Ancestors ?? [])
            batch.Put(BeginRows(owner, ancestor.Cid).Add(content.Bytes).Span, default);
    }

    private KeyBuilder BeginRows(string owner, Cid ancestor) => _key.BeginDescendants(generation, owner).AddContent(ancestor.Bytes);

    private (ContentCharge Before, ContentCharge After) Get(Cid content, string owner, bool isNewContent = false)
    {
        if (_charges.TryGetValue((content, owner), out var change) || isNewContent)
            return change;
        var stored = ContentCharge.Read(database, generation, content, owner);
        return (stored, stored);
    }
}
