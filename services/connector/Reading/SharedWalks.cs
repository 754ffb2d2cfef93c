using Cluster.Contracts;
using Cluster.Contracts.V1;
using Ipld;

namespace Cluster.Connector.Reading;

/// <summary>Keeps the CIDs that the hashing of a base has passed, so that listing the base needs no second walk. Thread-safe.</summary>
public sealed class SharedWalks(TimeProvider timeProvider)
{
    /// <summary>A walk of a million blocks takes about 80 MB.</summary>
    private const int MaxWalks = 2;

    /// <summary>The base is listed once more when the last request of the upload has arrived.</summary>
    private static readonly TimeSpan KeepTime = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();
    private readonly List<Walk> _walks = [];

    /// <summary>Runs the verification of a root, and shares the blocks that it names to its callback.</summary>
    public async Task<VerifyContentResponse> ShareAsync(Cid root, Func<Action<Cid>, Task<VerifyContentResponse>> verify)
    {
        var walk = new Walk(root);
        lock (_lock)
        {
            _walks.Add(walk);
            if (_walks.Count > MaxWalks)
                _walks.RemoveAt(0);
        }

        VerifyContentResponse? response = null;
        try
        {
            return response = await verify(walk.Add);
        }
        finally
        {
            walk.End(isWhole: response is { Damage.Length: 0 });
            _ = ForgetLaterAsync(walk.Ended);
        }
    }

    /// <summary>Returns the newest walk of a root; null if there is none.</summary>
    internal Walk? Find(Cid root)
    {
        lock (_lock)
            return _walks.FindLast(walk => walk.Root == root);
    }

    /// <summary>Waits until a walk has ended or may have further blocks.</summary>
    internal async Task WaitAsync(Walk walk, CancellationToken cancellationToken) =>
        await await Task.WhenAny(walk.Ended, Task.Delay(PollInterval, timeProvider, cancellationToken));

    /// <summary>The walk is identified by its task, so that the timer does not keep the blocks of one that was displaced.</summary>
    private async Task ForgetLaterAsync(Task ended)
    {
        await Task.Delay(KeepTime, timeProvider, CancellationToken.None);
        lock (_lock)
            _walks.RemoveAll(walk => walk.Ended == ended);
    }

    /// <summary>The blocks of one walk so far. Thread-safe.</summary>
    internal sealed class Walk(Cid root)
    {
        private readonly Lock _lock = new();
        private readonly List<Cid> _blocks = [];
        private readonly TaskCompletionSource<bool> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Cid Root => root;

        /// <summary>Has the result true if the list is complete.</summary>
        public Task<bool> Ended => _ended.Task;

        public void Add(Cid block)
        {
            lock (_lock)
            {
                if (_blocks.Count < DeltaFormat.MaxBlocks && block.Bytes.Length <= DeltaFormat.MaxCidBytes)
                    _blocks.Add(block);
            }
        }

        /// <summary>The walk of a root on Kubo's denylist names no blocks.</summary>
        public void End(bool isWhole) => _ended.SetResult(isWhole && _blocks.Count is > 0 and < DeltaFormat.MaxBlocks);

        public List<Cid> ListFrom(int index)
        {
            lock (_lock)
                return _blocks[index..];
        }
    }
}
