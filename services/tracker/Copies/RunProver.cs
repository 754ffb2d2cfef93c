using System.Collections.Concurrent;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Tracker.Evidence;
using Cluster.Tracker.Operations;
using Google.Protobuf;
using Ipld;

namespace Cluster.Tracker.Copies;

/// <summary>
/// Proves the local copy of an upload during one run of its client. It hashes the base and the pieces as soon as it hears of them, and at
/// the end only the other blocks of the root. In any doubt it has the whole root checked, which also records and heals damage.
/// An <see cref="AnnouncedPiece"/> needs no hash besides that of its pin. The methods must not be called concurrently.
/// </summary>
internal sealed class RunProver(
    PinTracker tracker, CopyVerifier verifier, bool trustsBase, TimeProvider timeProvider, CancellationToken stopping) : IDisposable
{
    /// <summary>A piece is named a moment after its commit, when its record may still be on its way here.</summary>
    private const int MaxArrivalPolls = 20;

    /// <summary>The first attempt may only join a hash that began before the run.</summary>
    private const int MaxHashAttempts = 3;

    private const int MaxSources = DeltaFormat.MaxPieces + 1;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly CancellationTokenSource _ended = CancellationTokenSource.CreateLinkedTokenSource(stopping);
    private readonly TimeSpan _startedAt = tracker.Apply(static (core, _) => core.Checks.Life.Monotonic);
    private readonly Dictionary<ByteString, Task> _hashes = [];
    private readonly ConcurrentDictionary<Cid, AnnouncedPiece> _announced = new();
    private Task _lastPiece = Task.CompletedTask;
    private (Cid Root, Task<bool> Result)? _proof;

    /// <summary>Notes a piece that this run sends.</summary>
    public void Add(AnnouncedPiece piece)
    {
        if (_announced.Count < MaxSources)
            _announced[piece.Cid] = piece;
    }

    /// <summary>Begins to hash the sources that are new to the run, and returns the progress of the base.</summary>
    public ScrubResponse HashSources(RunSources sources)
    {
        // The pieces take turns, so that those of a continued upload do not hold up all other checks.
        foreach (var piece in sources.Pieces.Where(IsNew))
            _hashes[piece] = _lastPiece = HashAsync(piece.ToCid(), _lastPiece, _ended.Token);
        if (IsNew(sources.Base))
            _hashes[sources.Base] = HashAsync(sources.Base.ToCid(), Task.CompletedTask, _ended.Token);
        return _hashes.TryGetValue(sources.Base, out var hash)
            ? new() { Remaining = hash.IsCompleted ? 0 : 1UL, Proven = FindHash(sources.Base.ToCid()) is not null }
            : new();

        bool IsNew(ByteString source) => !source.IsEmpty && _hashes.Count < MaxSources && !_hashes.ContainsKey(source);
    }

    /// <summary>Begins the proof of a root, unless it is running.</summary>
    public void StartProof(Cid root, RunSources sources)
    {
        if (FindProof(root) is not { IsCompleted: false })
            _proof = (root, ProveAsync(root, sources, _ended.Token));
    }

    /// <summary>Returns the proof of a root; null if none was begun. Its result is false if an ordinary check has taken over.</summary>
    public Task<bool>? FindProof(Cid root) => _proof is { } proof && proof.Root == root ? proof.Result : null;

    public void Dispose()
    {
        _ended.Cancel();
        _ended.Dispose();
    }

    private DateTimeOffset? FindHash(Cid source) => tracker.Apply((core, now) =>
        _announced.TryGetValue(source, out var piece) && core.Checks.WasHashedByPin(piece)
            ? piece.Date
            : core.Checks.FindSourceHash(source, _startedAt, trustsBase, now));

    private async Task HashAsync(Cid source, Task turn, CancellationToken cancellationToken)
    {
        for (var polls = 0; polls < MaxArrivalPolls && tracker.View(source).Pin is not { HasCopy: true }; polls++)
            await Task.Delay(PollInterval, timeProvider, cancellationToken);
        await turn;
        for (var attempts = 0; attempts < MaxHashAttempts && FindHash(source) is null; attempts++)
        {
            // Earlier hashes of the blocks are enough for a trusted base, unless the first attempt shows that they are not.
            var need = trustsBase && attempts == 0 ? null : tracker.Apply((core, now) => new HashNeed(now - GetRunningTime(core)));
            await verifier.HashAsync(source, need, isForUpload: true).WaitAsync(cancellationToken);
        }

        TimeSpan GetRunningTime(OperationTracker core) => core.Checks.Life.Monotonic - _startedAt;
    }

    private async Task<bool> ProveAsync(Cid root, RunSources sources, CancellationToken cancellationToken)
    {
        var named = sources.Pieces.Append(sources.Base).Distinct().Where(_hashes.ContainsKey).ToList();
        await Task.WhenAll(named.ConvertAll(source => _hashes[source]));
        if (tracker.View(root).Pin is { HasCopy: true, IsDamaged: false, MaxDepth: not 0 } pin
            && await VerifyRestAsync(pin, named, sources.Base, cancellationToken))
        {
            return true;
        }

        verifier.CheckNow(root, isForUpload: true);
        return false;
    }

    private async Task<bool> VerifyRestAsync(TrackedPin root, List<ByteString> sources, ByteString earlier, CancellationToken token)
    {
        var hash = tracker.BeginHash(root);
        var dates = sources.ToDictionary(static source => source, source => FindHash(source.ToCid()));
        if (dates.Values.Min() is not { } oldest || dates.ContainsValue(null))
            return false;
        var request = new VerifyContentRequest
        {
            Cid = root.Cid.ToByteString(),
            SoundBase = dates.ContainsKey(earlier) ? earlier : ByteString.Empty,
            SoundPieces = { sources.Where(source => source != earlier) },
        };
        return await verifier.IsWholeAsync(request, token)
            && tracker.Apply((core, _) => core.Checks.VerifiedBeyondSources(hash, oldest));
    }
}
