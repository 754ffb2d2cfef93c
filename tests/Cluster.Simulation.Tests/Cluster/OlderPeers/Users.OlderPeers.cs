using Cluster.Contracts;
using Cluster.Contracts.V1;
using Grpc.Core;

namespace Cluster.Simulation.Tests.Clusters;

// The calls that concern the peer of v1.1.6.
internal sealed partial class Users
{
    private Machine? Older => cluster.Machines.Find(machine => machine.IsOlder);

    /// <summary>Pins a content again while its only holder, the peer of v1.1.6, reboots and its pings have expired.</summary>
    public async Task PinDuringRebootOfOlderAsync(Func<Machine, Task> reboot)
    {
        if (Older is not { } older)
            return;
        var content = PickContent(isUnused: true);
        var options = OneCopy;
        options.UserAllocations.Add(older.Peer);
        await AddWholeAsync("adds", new(content, Wish.Administrator, options), through: null);
        var fault = reboot(older);
        await LeaveAloneAsync(content, cluster.Scheduler.DelayAsync(_random.Seconds(11, 15)));
        await PinAsync(content, Wish.Administrator, OneCopy);
        await LeaveAloneAsync(content, fault);
    }

    /// <summary>Updates requested content through the peer of v1.1.6, ends the request, and updates back to that content.</summary>
    public async Task UpdateThereAndBackAsync()
    {
        var first = PickContent(isUnused: true);
        var second = PickContent(isUnused: true);
        var request = CreateRequest(first, Wish.Administrator);
        if (first == second || await TryCallAsync("requests", first, call => RequestAsync(call, request)) is not null)
            return;
        await cluster.Scheduler.DelayAsync(_random.Seconds(1, 2));
        await UpdateThroughOlderAsync(first, second);
        if (_requests.Contains(request))
            await RemoveAsync(request);
        await cluster.Scheduler.DelayAsync(_random.Seconds(1, 2));
        await UpdateThroughOlderAsync(second, first);
    }

    private async Task RequestAsync(UserCall call, Request request)
    {
        call.Text = $"{request.User} requests {call.Content} as {request}";
        PublishIfUnused(call.Content);
        await new PinningService.PinningServiceClient(call.Peer.Channel)
            .AddAsync(new AddPinningRequest { Pin = new() { Cid = call.Content.Cid }, RequestId = request.Id });
        Record(call, request);
    }

    private async Task UpdateThroughOlderAsync(Content old, Content content)
    {
        if (Older?.Process is { } peer)
            await TryCallAsync("updates through v1.1.6", content, UpdateAsync, peer);

        async Task UpdateAsync(UserCall call)
        {
            call.Text = $"{Wish.Administrator} updates {old} to {content}";
            PublishIfUnused(content);
            _oracle.GetLedger(old).Successors.Add(content);
            if (_oracle.GetLedger(old).MayHaveBeenDirect)
                call.BeginDirect(isCertain: false);
            try
            {
                var pin = await call.Peer.Older!.UpdateAsync(old.Root.Cid, content)
                    ?? throw new RpcException(new Status(StatusCode.NotFound, "pin is not part of the pinset"));
                call.AddCopiedWish(pin.ToMessage());
            }
            catch (OperationCanceledException) when (!call.Peer.IsAlive)
            {
                throw new RpcException(new Status(StatusCode.Unavailable, "the peer was killed"));
            }
        }
    }
}
