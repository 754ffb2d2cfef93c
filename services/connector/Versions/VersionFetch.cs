using Ipld;
using KuboRpc;

namespace Cluster.Connector.Versions;

/// <summary>A pin as other versions of its content see it, while it runs and afterwards. Thread-safe.</summary>
internal sealed class VersionFetch(Cid root, IProgress<KuboPinProgress>? progress) : IProgress<KuboPinProgress>
{
    /// <summary>Reading smaller content again costs less than finding out how to avoid that.</summary>
    public const long MinBytes = 1 << 20;

    /// <summary>Some versions of Kubo report no bytes.</summary>
    private const long MinNodes = 64;

    private readonly Lock _lock = new();
    private readonly TaskCompletionSource _grown = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<long?> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IProgress<KuboPinProgress>? _progress = progress;
    private KuboPinProgress _last;

    public Cid Root => root;

    /// <summary>Completes when the progress shows that the content is large.</summary>
    public Task Grown => _grown.Task;

    /// <summary>Gives the timestamp at which Kubo found all blocks stored; null if the pin has failed, or has not read them.</summary>
    public Task<long?> Ended => _ended.Task;

    public KuboPinProgress Last
    {
        get
        {
            lock (_lock)
                return _last;
        }
    }

    public void Report(KuboPinProgress value)
    {
        lock (_lock)
            _last = value;
        _progress?.Report(value);
        if (value.Bytes >= MinBytes || value.Nodes >= MinNodes)
            _grown.TrySetResult();
    }

    public void End(long? wholeAt)
    {
        _progress = null;
        _ended.TrySetResult(wholeAt);
    }
}
