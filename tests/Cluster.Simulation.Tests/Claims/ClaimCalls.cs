using Cluster.Consensus;
using Cluster.Model;
using Cluster.Model.PinningService;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Claims;

/// <summary>The calls of the parties to one peer. Each returns what its caller was told.</summary>
internal sealed class ClaimCalls(ClaimPeer peer)
{
    /// <summary>The users of the REST API. Each has one wish for a CID.</summary>
    public static readonly string[] PinUsers = ["alice", "bob"];

    /// <summary>The users of the Pinning Service API. Each request is a wish, and one without an owner is not charged.</summary>
    public static readonly string[] RequestUsers = ["carol", ""];

    public static bool IsRequest(Told wish) => PinningRequestId.TryParse(wish.Key, out _);

    /// <summary>Pins as a user of the REST API, or as the administrator if the name is empty.</summary>
    public async Task<Told[]> PinAsync(string user, Cid content, int copies, bool isDirect, DateTimeOffset? until, bool isUpload)
    {
        var options = new PinOptions { Replication = new(copies, copies), Mode = isDirect ? PinMode.Direct : PinMode.Recursive };
        var pin = Pin.WithOptions(content, until is { } time ? options with { ExpireAt = GoTime.FromDateTimeOffset(time) } : options);
        var write = await peer.Pins.PlanPinAsync(GetScope(user), pin, isUpload ? ClaimPeer.ContentBytes : null, default);
        await peer.Pins.WriteAsync(GetScope(user), write, default);
        return [CreateWish(user, pin)];
    }

    public async Task<Told[]> UnpinAsync(string user, Cid content)
    {
        var write = await peer.Pins.PlanUnpinAsync(GetScope(user), content, default);
        await peer.Pins.WriteAsync(GetScope(user), write, default);
        return [new Told(GetKey(user, content)) { Unpinned = user.Length == 0 && write.Remaining is null ? content : default }];
    }

    /// <summary>Pins a new version with the options of an old one. That makes a claim of the administrator, whoever kept the old.</summary>
    public async Task<Told[]> UpdateAsync(Cid old, Cid content)
    {
        await peer.Pins.PinAsync(PinScope.All, Pin.WithOptions(content, new PinOptions { PinUpdate = old }), default);
        return [await FindAsync("", content) ?? throw new ViolationException("an update has made no claim")];
    }

    public async Task<Told[]> RequestAsync(string user, Cid content, Told? replaced = null)
    {
        var request = new PinningRequest { Id = peer.Pins.Requests.CreateId(), Cid = content };
        var wish = new Told(request.Id.ToString()) { Content = content, Owner = user, Copies = ClaimPeer.DefaultCopies };
        if (replaced is null)
        {
            await peer.Requests.AddAsync(GetScope(user), request, default);
            return [wish];
        }

        var isKept = peer.Replica.State.Contains(replaced.Content);
        await peer.Requests.ReplaceAsync(GetScope(user), replaced.Key, request, default);
        return [wish, isKept ? replaced with { Successor = wish.Key } : new Told(replaced.Key)];
    }

    public async Task<Told[]> RemoveAsync(Told request)
    {
        await peer.Requests.RemoveAsync(GetScope(request.Owner), request.Key, default);
        return [new Told(request.Key)];
    }

    /// <summary>Restores a pin. The parties see in their own lists which of their wishes are back.</summary>
    public async Task<Told[]> RestoreAsync(Cid content, IEnumerable<Told> requests)
    {
        var before = (await ListAsync(content, requests)).ConvertAll(wish => wish.Key);
        await peer.Restorer.RestoreAsync(PinScope.All, content, default);
        var restored = (await ListAsync(content, requests)).Where(wish => !before.Contains(wish.Key));
        return [new Told("restore") { Restored = content }, .. restored];
    }

    /// <summary>Returns the wish that a party of the REST API is shown as its own; null if there is none.</summary>
    public async Task<Told?> FindAsync(string user, Cid content) =>
        await peer.Pins.FindClaimAsync(GetScope(user), content, default) is { } pin ? CreateWish(user, pin) : null;

    private static string GetKey(string user, Cid content) => $"{(user.Length == 0 ? "admin" : user)}/{content}";

    private static PinScope GetScope(string user) =>
        user.Length == 0 ? PinScope.All : PinScope.FromCaller(new V1.Caller { User = user, Role = V1.Role.Pin });

    private static Told CreateWish(string user, Pin pin) => new(GetKey(user, pin.Cid))
    {
        Content = pin.Cid,
        Owner = user,
        IsAdministrators = user.Length == 0,
        Copies = pin.Options.Replication.Minimum,
        IsRecursive = pin.MaxDepth != 0,
        Until = pin.Options.HasExpiry ? DateTimeOffset.FromUnixTimeSeconds(pin.Options.ExpireAt.UnixSeconds) : DateTimeOffset.MaxValue,
    };

    private async Task<List<Told>> ListAsync(Cid content, IEnumerable<Told> requests)
    {
        var wishes = await Task.WhenAll(PinUsers.Append("").Select(user => FindAsync(user, content)));
        using var snapshot = peer.Replica.State.CreateSnapshot();
        var visible = snapshot.Requests.ListVisible(content).ToList();
        var listed = visible.ConvertAll(request => request.Id.ToString());

        // Concurrent pins of one user are separate requests. A restore brings back all of them, but the user is shown only the newest.
        var older = visible.Where(request => PinUsers.Contains(request.Owner))
            .Where(request => request.Id != snapshot.Owned.FindNewest(request.Owner, content)!.Id)
            .Select(request => CreateWish(
                request.Owner, Pin.WithOptions(content, new() { Replication = request.Replication, ExpireAt = request.ExpireAt })));
        return [.. wishes.OfType<Told>(), .. older, .. requests.Where(request => listed.Contains(request.Key))];
    }
}
