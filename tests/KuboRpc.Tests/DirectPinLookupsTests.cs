using System.Threading.Channels;
using Ipld;

namespace KuboRpc.Tests;

public sealed class DirectPinLookupsTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly Channel<TaskCompletionSource<int[]>> _listings = Channel.CreateUnbounded<TaskCompletionSource<int[]>>();
    private readonly FakeTimeProvider _timeProvider = new();
    private readonly DirectPinLookups _lookups;

    public DirectPinLookupsTests() => _lookups = new DirectPinLookups(ListAsync, _timeProvider);

    [Fact]
    public async Task A_lone_lookup_sends_its_own_request() => Assert.Equal("asked", await LookUpAsync(1));

    [Fact]
    public async Task Concurrent_lookups_share_a_listing_that_is_requested_after_they_began()
    {
        KeepOneRunning();
        var early = LookUpAsync(1);
        var first = await NextListingAsync();
        Task<string>[] late = [LookUpAsync(2), LookUpAsync(3), LookUpAsync(4)];
        first.SetResult([]);
        Assert.Equal("absent", await early);

        (await NextListingAsync()).SetResult([3]);
        Assert.Equal(["absent", "asked", "absent"], await Task.WhenAll(late));
        Assert.Equal(0, _listings.Reader.Count);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_listing_that_fails_or_is_too_long_proves_nothing_and_is_paused(bool fails)
    {
        KeepOneRunning();
        var lookup = LookUpAsync(1);
        var listing = await NextListingAsync();
        if (fails)
            listing.SetException(new InvalidKuboResponseException("unexpected EOF"));
        else
            listing.SetResult([.. Enumerable.Range(100, DirectPinLookups.MaxPins + 1)]);
        Assert.Equal(("asked", "asked"), (await lookup, await LookUpAsync(2)));

        _timeProvider.Advance(DirectPinLookups.Backoff);
        lookup = LookUpAsync(3);
        (await NextListingAsync()).SetResult([]);
        Assert.Equal("absent", await lookup);
    }

    private static Cid CreateCid(int number) => CidPrefix.V1.Sum(Multicodec.Raw, BitConverter.GetBytes(number));

    private void KeepOneRunning() =>
        _ = _lookups.LookUpAsync(CreateCid(0), () => new TaskCompletionSource<string>().Task, "absent", default);

    private Task<string> LookUpAsync(int number) =>
        _lookups.LookUpAsync(CreateCid(number), () => Task.FromResult("asked"), "absent", default).WaitAsync(Patience);

    private Task<TaskCompletionSource<int[]>> NextListingAsync() => _listings.Reader.ReadAsync().AsTask().WaitAsync(Patience);

    private async IAsyncEnumerable<KuboPin> ListAsync()
    {
        var listing = new TaskCompletionSource<int[]>();
        await _listings.Writer.WriteAsync(listing);
        foreach (var number in await listing.Task)
            yield return new KuboPin(CreateCid(number), KuboPinStatus.Direct);
    }
}
