using Cluster.Contracts;
using Cluster.Model;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Clusters;

// The calls that give a content a label, unpin it or restore it.
internal sealed partial class NameScenario
{
    private ExportedPinset? _backup;

    private static async Task<Api.Pin> SendPinAsync(PeerProcess peer, Party party, Content content, PinOptions options)
    {
        var request = new Api.CreatePinRequest
        {
            Cid = content.CidText,
            Options = new()
            {
                Name = options.Name,
                MinCopies = options.Replication.Minimum,
                MaxCopies = options.Replication.Maximum,
                ExpireTime = options.HasExpiry ? Timestamp.FromDateTimeOffset(options.ExpireAt.ToDateTimeOffset()) : null,
            },
        };
        return await new Api.PinService.PinServiceClient(peer.Channel).CreatePinAsync(request, party.Headers);
    }

    private async Task<bool> TryAddAsync(PeerProcess peer, Party party, Content content, PinOptions options, string kind)
    {
        var text = $"{party} adds {content} as {options.Name} with {ToTerms(options)}";
        return await TryAsync(kind, text, SendAsync, mustSucceed: true) is not null;

        async Task<Content> SendAsync()
        {
            await new SimGateway(peer, party.Caller).AddAsync(new() { Options = options }, content, content.Blocks);
            if (cluster.BrokenFeature == BrokenFeature.UploadsWeakenPins)
                await SendPinAsync(peer, party, content, options);
            return content;
        }
    }

    private async Task AddLabelAsync(PeerProcess peer, Party party)
    {
        var content = PickContent();
        var options = PickOptions() with { Name = _random.Pick(Labels) };

        // A pin that outlives an upload keeps its label, and the answer says so.
        if (await TryAddAsync(peer, party, content, options, "adds"))
            await NoteLabelAsync(peer, new(party, content, ToTerms(options)), options.Name, mayYield: options.HasExpiry);
    }

    /// <summary>Runs <c>pin add</c>, which replaces the options of the party's pin.</summary>
    private async Task PinAsync(PeerProcess peer, Party party)
    {
        if (PickStored() is not { } content)
            return;
        var options = PickOptions() with { Name = _random.Pick(Labels) };
        _oracle.Weaken(party, content, ToTerms(options));
        var text = $"{party} pins {content} as {options.Name} with {ToTerms(options)}";
        if (await TryAsync("pins by CID", text, () => SendPinAsync(peer, party, content, options), mustSucceed: true) is not null)
            await NoteLabelAsync(peer, new(party, content, ToTerms(options)), options.Name, mayYield: false);
    }

    /// <summary>Runs <c>pin update</c>, whose target gets at least the options of its source.</summary>
    private async Task UpdateAsync(PeerProcess peer, Party party)
    {
        if (PickWish(party) is not { } source || PickStored() is not { } target || target == source.Content)
            return;
        var label = _random.Pick(Labels);
        var request = new V1.PinRequest { Cid = target.Cid, Options = new() { PinUpdate = source.Content.Cid, Name = label } };
        var client = new V1.Cluster.ClusterClient(peer.Channel);
        var text = $"{party} updates {source.Content} to {target} as {label}";
        if (await TryAsync("updates", text, () => client.PinAsync(request, party.Headers).ResponseAsync, mustSucceed: true) is not null)
            await NoteLabelAsync(peer, new(party, target, source.Terms), label, mayYield: false);
    }

    /// <summary>Runs <c>pin rm</c> to end one wish. The peer may refuse that. At times the party forces it, or takes it back.</summary>
    private async Task UnpinAsync(PeerProcess peer, Party party)
    {
        if (PickWish(party) is not { } meant)
            return;
        var isForced = _random.OneIn(6);
        var content = meant.Content;
        var ended = isForced
            ? [.. _oracle.Standing.Where(wish => wish.Content == content && (wish.Party == party || party.Caller is null))]
            : _oracle.ListMeant(meant);
        var request = new Api.DeletePinRequest { Cid = content.CidText, Force = isForced };
        request.Force |= cluster.BrokenFeature == BrokenFeature.UnpinsTakeAllNames;
        var pins = new Api.PinService.PinServiceClient(peer.Channel);
        var text = $"{party} unpins {meant}{(isForced ? " by force" : "")}";
        if (await TryAsync("unpins", text, () => pins.DeletePinAsync(request, party.Headers).ResponseAsync, isForced) is null)
            return;
        ended.ForEach(wish => wish.HasEnded = true);
        if (!_random.OneIn(3))
            return;

        await PassAsync(2.1);
        await _oracle.CheckNamesAsync(peer);
        if (await TryRestoreAsync(peer, party, content))
            ended.FindAll(wish => wish.Party == party).ForEach(wish => wish.HasEnded = false);
    }

    /// <summary>Restores whatever the peer remembers of a content, which must harm no wish that was made since.</summary>
    private async Task RestoreAnyAsync(PeerProcess peer, Party party) => await TryRestoreAsync(peer, party, PickContent());

    private async Task<bool> TryRestoreAsync(PeerProcess peer, Party party, Content content)
    {
        var client = new Api.RemovedPinService.RemovedPinServiceClient(peer.Channel);
        var request = new Api.RestorePinRequest { Cid = content.CidText };
        var text = $"{party} restores {content}";
        var item = await TryAsync("restores", text, () => client.RestorePinAsync(request, party.Headers).ResponseAsync, false);
        return item is { SkipReason.Length: 0 };
    }

    private async Task BackUpAsync() => _backup = await ExportedPinset.ReadAsync(new(cluster.Machines[0].Process!.Channel));

    /// <summary>Restores all of the backup, as the administrator does. That too must harm no wish that was made since.</summary>
    private async Task RestoreBackupAsync(PeerProcess peer, Party party)
    {
        if (_backup is null)
            return;
        var records = ByteString.CopyFromUtf8(string.Join('\n', _backup.Records));
        await new Api.BackupService.BackupServiceClient(peer.Channel).RestoreRecordsAsync(new() { Options = new(), Lines = records });
        foreach (var (pin, lines) in _backup.Pins)
        {
            var content = cluster.FindContent(pin.Cid.ToByteString());
            var blocks = content.Blocks.Select(block => new Api.RestoredBlock { Cid = block.Cid.ToByteString(), Data = block.Bytes });
            var request = new Api.RestoreContentRequest { Lines = ByteString.CopyFromUtf8($"{lines}"), Blocks = { blocks } };
            var text = $"{content} is restored from the backup";
            await TryAsync("restores of backups", text, () => new SimGateway(peer, caller: null).RestoreAsync(request), false);
        }
    }

    private async Task NoteLabelAsync(PeerProcess peer, NamedWish wish, string label, bool mayYield)
    {
        var hasYielded = mayYield && await NameOracle.ReadAsync(peer, wish.Party, label) != wish.Content.CidText;
        wish.Name = hasYielded ? null : label;
        _oracle.AddLabel(wish);
    }

    private NamedWish? PickWish(Party party) => _random.PickOrNull(_oracle.Standing.Where(wish => wish.Party == party));

    /// <summary>Returns a content that the cluster has promised to keep, because no node outside it offers any.</summary>
    private Content? PickStored() => _random.PickOrNull(_oracle.Standing)?.Content;
}
