using System.Runtime.CompilerServices;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Libp2p;

namespace Cluster.Pinset.Transfer;

/// <summary>Changes that an import applies to every pin.</summary>
public sealed record StateImportOptions
{
    /// <summary>Above 0: the minimal replication factor of every pin.</summary>
    public int ReplicationMinimum { get; init; }

    /// <summary>Above 0: the maximal replication factor of every pin.</summary>
    public int ReplicationMaximum { get; init; }

    /// <summary>Not empty: the allocations of every pin.</summary>
    public IReadOnlyList<PeerId> Allocations { get; init; } = [];

    /// <summary>Completes entries and checks their type; null takes them as they are.</summary>
    public StateImportDefaults? Defaults { get; init; }

    /// <summary>Bytes of one entry at most.</summary>
    public int MaxEntryBytes { get; init; } = 16 << 20;

    /// <summary>Called for each key of a user in the input, from any thread.</summary>
    public Action? OnKey { get; init; }

    /// <summary>The records of the replaced pinset that join the input.</summary>
    internal IReadOnlyList<Pin> KeptRecords { get; private init; } = [];

    /// <summary>Returns options that keep the revocations and the removals of users of a pinset, so that an older export undoes none.</summary>
    public StateImportOptions WithRevocationsOf(PinStore replaced)
    {
        var access = replaced.Access.Current;
        var pending = PendingRevocationRows.ReadIds(replaced.Database);
        return this with
        {
            KeptRecords =
            [
                .. access.Revocations.Values.Select(static revocation => revocation.ToPin()),
                .. access.Removals.Values.Select(static removal => removal.ToPin()),
                .. access.Keys.Where(key => pending.Contains(key.FirstId)).Select(key => PendingRevocationRows.Apply(pending, key.ToPin())),
            ],
        };
    }

    internal Pin Apply(Pin pin)
    {
        if (OnKey is not null && AccessRecordCodec.ReadKey(pin) is not null)
            OnKey();
        if (ReplicationMinimum > 0)
            pin = pin with { Options = pin.Options with { Replication = pin.Options.Replication with { Minimum = ReplicationMinimum } } };
        if (ReplicationMaximum > 0)
            pin = pin with { Options = pin.Options with { Replication = pin.Options.Replication with { Maximum = ReplicationMaximum } } };
        return Allocations.Count > 0 ? pin with { Allocations = Allocations } : pin;
    }
}

/// <summary>Replaces the pinset by the lines of a <c>state export</c>. Invalid input leaves the pinset unchanged; v1.1.6 has already removed it.</summary>
public static class StateImport
{
    /// <summary>Pages that are parsed at the same time.</summary>
    private const int MaxPendingPages = 4;

    /// <summary>Replaces the pinset of a store and returns the number of pins.</summary>
    /// <param name="store">The opened state.</param>
    /// <param name="input">Lines of an export.</param>
    /// <param name="options">Changes to every pin.</param>
    /// <param name="cancellationToken">Cancels the import; the state then stays unchanged.</param>
    /// <param name="replacing">Called when the input is complete and valid, before the state changes.</param>
    /// <exception cref="FormatException">The input is not a list of pins; the message is v1.1.6's (Go's JSON).</exception>
    /// <exception cref="InvalidOperationException">Another import is active.</exception>
    public static Task<ulong> RunAsync(
        PinStore store, Stream input, StateImportOptions options, CancellationToken cancellationToken, Action? replacing = null) =>
        BulkImport.RunAsync(store, input, options, null, replacing, cancellationToken);

    /// <summary>
    /// Reads the pins of an export and applies the options. Entries without a CID are skipped. The export may have been saved in another Unicode encoding, as
    /// by <c>></c> in PowerShell.
    /// </summary>
    /// <exception cref="FormatException">The input is not a list of pins; the message is v1.1.6's (Go's JSON).</exception>
    public static async IAsyncEnumerable<Pin> ReadAsync(
        Stream input, StateImportOptions options, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        foreach (var record in options.KeptRecords)
            yield return record;
        await using var text = await TextFileDecoder.ToUtf8Async(input, cancellationToken);
        var splitter = new JsonSplitter(text, options.MaxEntryBytes);
        var pending = new Queue<Task<List<Pin>>>();
        try
        {
            for (ImportPage? page = null; page is not { IsLast: true };)
            {
                page = await ImportPage.ReadAsync(splitter, options, cancellationToken);
                pending.Enqueue(Task.Run(page.Parse, cancellationToken));
                while (pending.Count >= (page.IsLast ? 1 : MaxPendingPages))
                {
                    foreach (var pin in await pending.Dequeue())
                        yield return pin;
                }
            }
        }
        finally
        {
            // Only the first error counts.
            await Task.WhenAll((IEnumerable<Task>)pending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
