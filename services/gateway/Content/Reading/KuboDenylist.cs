using Cluster.Contracts.V1;
using Cluster.Gateway.Content.Caching;
using Cluster.Gateway.Content.Holders;
using Ipld;

namespace Cluster.Gateway.Content.Reading;

/// <summary>
/// Applies the denylists of the holders' Kubos to cached content. Kubo applies a listed CID only when it is asked for that CID, and a
/// listed path only when it is asked for that path, so both are asked for again while they are in use. Thread-safe.
/// </summary>
internal sealed class KuboDenylist(HolderFinder holders, HolderClient client, ContentCache cache, TimeProvider timeProvider)
{
    /// <summary>The most answers that are renewed in a second before they reach <see cref="MaxAge"/>.</summary>
    public const int MaxEarlyChecksPerSecond = 50;

    /// <summary>The age at which an answer is renewed, however busy the gateway is.</summary>
    public static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(1);

    // An answer is renewed in the background after a second, so that the readers of a popular page never wait for it.
    private static readonly TimeSpan RenewalAge = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StaleAge = TimeSpan.FromSeconds(2);

    // Cached pages stay available while their holders do not respond.
    private static readonly TimeSpan RenewalTimeout = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private long _secondStart;
    private int _earlyChecks;

    /// <summary>Notes that Kubo has just sent a block.</summary>
    public void MarkAllowed(Cid cid) => GetAnswer(new(cid, CacheForm.Listing)).Set(isListed: false, timeProvider.GetTimestamp());

    /// <summary>Begins to ask for a path, so that the answer arrives while its blocks are read.</summary>
    public void Prefetch(Download download, string path)
    {
        if (path.Length > 0 && download.IsPinned)
            Renew(download, new(download.Root, CacheForm.Listing, path), timeProvider.GetTimestamp());
    }

    /// <summary>Checks blocks, and paths below the root. An empty path is skipped.</summary>
    /// <exception cref="ContentException">One of them is listed, or no holder has ever said whether it is.</exception>
    public ValueTask RequireAllowedAsync(Download download, IReadOnlyList<Cid> blocks, params ReadOnlySpan<string> paths)
    {
        // A search reads each block by its CID, and nothing of it is cached.
        if (!download.IsPinned)
            return ValueTask.CompletedTask;
        var now = timeProvider.GetTimestamp();
        List<Answer>? awaited = null;
        for (var index = 0; index < blocks.Count + paths.Length; index++)
        {
            var isBlock = index < blocks.Count;
            var key = new CacheKey(isBlock ? blocks[index] : download.Root, CacheForm.Listing, isBlock ? "" : paths[index - blocks.Count]);
            if (!isBlock && key.Detail.Length == 0)
                continue;
            var (answer, isAwaited) = Renew(download, key, now);
            if (isAwaited)
                (awaited ??= []).Add(answer);
            else if (answer.IsListed)
                throw ContentException.CreateDenied();
        }

        return awaited is null ? ValueTask.CompletedTask : AwaitAsync(download, awaited);
    }

    private async ValueTask AwaitAsync(Download download, List<Answer> answers)
    {
        download.BeginReading();
        var aborted = download.Context.Aborted;
        foreach (var answer in answers)
        {
            if (!answer.IsKnown)
            {
                await answer.Renewal.WaitAsync(aborted);
            }
            else if (RenewalTimeout - timeProvider.GetElapsedTime(answer.RenewalStart) is { Ticks: > 0 } left)
            {
                await answer.Renewal.WaitAsync(left, timeProvider, aborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            if (answer.IsListed)
                throw ContentException.CreateDenied();
            if (!answer.IsKnown)
                throw new ContentException(503, $"no holder of {download.Root} responds at the moment: try again later");
        }
    }

    private Answer GetAnswer(CacheKey key)
    {
        if (!cache.TryGet<Answer>(key, out var answer))
            cache.Add(key, answer = new(), bytes: 64);
        return answer;
    }

    /// <summary>Asks again if that is due. Returns the answer, and whether the reader should wait for its renewal.</summary>
    private (Answer Answer, bool IsAwaited) Renew(Download download, CacheKey key, long now)
    {
        var answer = GetAnswer(key);
        var age = answer.IsKnown ? timeProvider.GetElapsedTime(answer.Time, now) : MaxAge;
        if (age >= RenewalAge)
            StartRenewal(download, key, answer, isOverdue: age >= MaxAge, now);
        return (answer, age >= StaleAge);
    }

    /// <summary>Sends the request from this thread, unless one is running or too many have been sent in this second.</summary>
    private void StartRenewal(Download download, CacheKey key, Answer answer, bool isOverdue, long now)
    {
        Task<Task> start;
        lock (_lock)
        {
            if (timeProvider.GetElapsedTime(_secondStart, now) >= TimeSpan.FromSeconds(1))
                (_secondStart, _earlyChecks) = (now, 0);
            if (!answer.Renewal.IsCompleted || (!isOverdue && _earlyChecks++ >= MaxEarlyChecksPerSecond))
                return;
            start = new(() => AskAsync(download, key, answer));
            (answer.RenewalStart, answer.Renewal) = (now, start.Unwrap());
        }

        start.RunSynchronously(TaskScheduler.Default);
    }

    private async Task AskAsync(Download download, CacheKey key, Answer answer)
    {
        var started = timeProvider.GetTimestamp();
        var (_, response, failures) = await holders.Race.RunAsync(download.Location.Holders, AskAtAsync, CancellationToken.None);
        using (response)
        {
            // Kubo looks at its list before it looks for blocks, so a holder that lacks one has also answered. It cannot lift a listing.
            if (response is not null)
                answer.Set((int)response.StatusCode == 410, started);
            else if (answer.IsKnown || failures.Any(static failure => failure.Fault == HolderFault.Incomplete))
                answer.Set(answer.IsListed, timeProvider.GetTimestamp());
        }

        async Task<HttpResponseMessage> AskAtAsync(ContentHolder holder, CancellationToken cancellationToken)
        {
            var request = HolderClient.CreateRequest(HttpMethod.Head, key.Cid, key.Detail + "?format=raw");
            var head = await client.SendAsync(holder, request, cancellationToken);

            // If only followers have the content, the lists of the trusted peers apply, although none of them has a block.
            if ((int)head.StatusCode is 200 or 410 || (!download.HasHolders && (int)head.StatusCode == 404))
                return head;
            head.Dispose();
            throw new HolderException(holder, HolderFault.Incomplete, "lacks a block");
        }
    }

    private sealed class Answer
    {
        private volatile bool _isKnown;

        public bool IsKnown => _isKnown;

        public bool IsListed { get; private set; }

        public long Time { get; private set; }

        public Task Renewal { get; set; } = Task.CompletedTask;

        public long RenewalStart { get; set; }

        public void Set(bool isListed, long time)
        {
            (IsListed, Time) = (isListed, time);
            _isKnown = true;
        }
    }
}
