using System.Buffers.Binary;
using System.Text;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Storage;
using Google.Protobuf;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Users;

/// <summary>
/// Knows when keys were last used. Nothing of that is replicated: each peer stores the uses that its gateway reports, and a list of keys
/// asks the other peers. Thread-safe.
/// </summary>
public sealed class KeyUses(IConsensus consensus, KnownMembers known, IPeerCalls calls, TimeProvider timeProvider)
{
    /// <summary>Prefix of the rows in the database of the pinset. The ID of a key follows it, and the value is a Unix time.</summary>
    private const byte KeyPrefix = 0x55;

    private long _cleanedVersion;

    public static PeerMethod<V1.KeyUsesRequest, V1.KeyUsesResponse> Method { get; } = new()
    {
        Protocol = "/cluster-micro/key-uses/1.0.0",
        Request = FrameCodec.Of(V1.KeyUsesRequest.Parser),
        Response = FrameCodec.Of(V1.KeyUsesResponse.Parser),
        MaxStreamsPerPeer = 8,
        Timeout = TimeSpan.FromSeconds(5),
        Refusal = new("it does not trust the contacted peer", static _ => new() { Untrusted = true }, static each => each.Untrusted),
    };

    private Database Database => consensus.State.Database;

    /// <summary>Stores that keys were used just now, and forgets the keys that are gone.</summary>
    public void Record(IEnumerable<string> ids)
    {
        var (access, time) = (consensus.State.Access.Current, new byte[sizeof(long)]);
        BinaryPrimitives.WriteInt64LittleEndian(time, timeProvider.GetUtcNow().ToUnixTimeSeconds());
        using var batch = new WriteBatch();
        foreach (var id in ids.Where(id => access.FindKey(id) is not null))
            batch.Put(GetKey(id), time);
        if (Interlocked.Exchange(ref _cleanedVersion, access.Version) != access.Version)
        {
            foreach (var id in ReadRows().Keys.Where(id => access.FindKey(id) is null))
                batch.Delete(GetKey(id));
        }

        Database.Write(batch, Durability.Buffered);
    }

    public Task<V1.KeyUsesResponse> HandleAsync(PeerId caller, V1.KeyUsesRequest request, CancellationToken cancellationToken) =>
        Task.FromResult<V1.KeyUsesResponse>(request.WithPosition
            ? new() { Position = ByteString.CopyFrom(consensus.GetPosition()) }
            : new() { Times = { Read(request.User) } });

    /// <summary>Returns the last use of each key on any trusted peer, and the peers that have not told theirs.</summary>
    /// <param name="user">The user whose keys are wanted; empty for all.</param>
    /// <param name="cancellationToken">Ends the calls.</param>
    public async Task<(Dictionary<string, long> Times, PeerId[] Unanswered)> GatherAsync(string user, CancellationToken cancellationToken)
    {
        // A list must not wait for the dial of a machine that is off.
        var (times, others) = (Read(user), await ListOthersAsync(cancellationToken));
        var results = await calls.CallAllAsync(others.Where(calls.IsConnected), Method, new() { User = user }, cancellationToken);
        var answers = Array.FindAll(results, static each => each.Result.Succeeded);
        foreach (var (id, time) in answers.SelectMany(static each => each.Result.Value!.Times))
            times[id] = Math.Max(time, times.GetValueOrDefault(id));
        return (times, [.. others.Except(answers.Select(static each => each.Peer))]);
    }

    /// <summary>Lists the other trusted members, including those that are down.</summary>
    internal async Task<PeerId[]> ListOthersAsync(CancellationToken cancellationToken) =>
        [.. (await known.GetQuorumAsync(cancellationToken)).Members.Where(peer => peer != calls.LocalPeer)];

    private static byte[] GetKey(string id) => [KeyPrefix, .. Encoding.UTF8.GetBytes(id)];

    private Dictionary<string, long> Read(string user)
    {
        var access = consensus.State.Access.Current;
        return ReadRows().Where(row => access.FindKey(row.Key) is { } key && (user.Length == 0 || key.User == user)).ToDictionary();
    }

    private Dictionary<string, long> ReadRows()
    {
        var times = new Dictionary<string, long>();
        using var rows = Database.CreateCursor(CursorRange.Prefix([KeyPrefix]));
        while (rows.MoveNext())
            times[Encoding.UTF8.GetString(rows.Key[1..])] = BinaryPrimitives.ReadInt64LittleEndian(rows.Value);
        return times;
    }
}
