using System.Text.Json.Nodes;
using Cluster.Testing.LocalIpfs;
using Cluster.Testing.Services;

namespace Cluster.EndToEnd.Tests.Clusters;

/// <summary>Starts what a <see cref="ClusterBuilder"/> describes.</summary>
public sealed partial class LocalCluster
{
    internal static async Task<LocalCluster> CreateAsync(ClusterBuilder builder, bool start)
    {
        var cluster = new LocalCluster(builder);
        try
        {
            await cluster.CreateMachinesAsync();
            await Task.WhenAll(Enumerable.Range(1, builder.Count).Select(cluster.GetDaemonAsync));
            for (var i = 0; i < builder.Count; i++)
                await cluster.AddAsync();
            if (start)
                await cluster.StartAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    private async Task StartAsync()
    {
        if (_builder.Bootstraps)
        {
            await Peer.StartDaemonAsync();
            foreach (var member in _members.Skip(1))
                await member.Peer.StartDaemonAsync("--bootstrap", _members[0].Address);
        }
        else
        {
            await Task.WhenAll(_members.Select(IntroduceOthersAsync));
            await Task.WhenAll(Peers.Select(peer => peer.StartDaemonAsync()));
        }

        if (_builder.IsControlled)
            await WaitUntilCompleteAsync();
        if (_builder.HasProxy)
            _nginx = await NginxProcess.StartAsync([.. Peers.Select(peer => peer.RestPort)]);
        if (_builder.Administrator is { } name)
            await CloseWithKeyAsync(name);
    }

    private Task IntroduceOthersAsync(ClusterMember member) => member.Peer.ConfigureAsync(json =>
    {
        json["cluster"]!["peer_addresses"] = new JsonArray([.. _members.Except([member]).Select(other => (JsonNode)other.Address)]);
        if (json["consensus"]!["raft"] is { } raft)
            raft["init_peerset"] = new JsonArray([.. _members.Select(other => (JsonNode)other.Id)]);
    });

    private async Task CloseWithKeyAsync(string name)
    {
        AdminKey = await Peer.CreateUserAsync(name, "admin");
        foreach (var peer in Peers)
        {
            peer.Http.DefaultRequestHeaders.Authorization = new("Bearer", AdminKey);
            await ShowsAsync(async () =>
                (await peer.CallAsync("UserService/GetCaller")).ToJsonString() is var caller && caller.Contains(name) ? null : caller);
        }
    }

    private async Task<ClusterMember> AddAsync()
    {
        var number = _members.Select(member => member.Number).DefaultIfEmpty().Max() + 1;
        var daemon = await GetDaemonAsync(number);
        if (_builder.GetIpfsGroup is null)
            await ConnectAsync(daemon, _members);
        var peer = await _builder.CreatePeerAsync(daemon.ApiMultiaddress, number, GetMachine(number)?.Machine);

        // A lone peer keeps a user's environment, because tests measure its memory.
        if (_builder.Count > 1)
        {
            foreach (var (name, value) in PublishedPrograms.NoRootCertificates)
                peer.Variables[name] = value;
        }

        var address = peer.Address;
        if (_builder.IsControlled)
        {
            var door = _network.AddDoor(peer, GetMachine(number)?.Link);
            await peer.ConfigureAsync(json => json["cluster"]!["announce_multiaddress"] = new JsonArray(door));
            address = $"{door}/p2p/{peer.Id}";
        }

        _members.Add(new ClusterMember(number, peer, daemon, address));
        return _members[^1];
    }

    /// <summary>Returns the IPFS daemon of a peer, and starts it at the first call.</summary>
    private Task<IpfsDaemon> GetDaemonAsync(int number)
    {
        var group = _builder.GetIpfsGroup?.Invoke(number) ?? number;
        if (_daemons.TryGetValue(group, out var daemon))
            return daemon;
        var options = _builder.Ipfs;
        if (_builder.IsControlled)
            options = options with { StorageMax = Math.Max(4 - number, 1) * options.StorageMax };
        if (_builder.HasKuboGateway)
            options = options with { ConfigureKubo = AddGateway + options.ConfigureKubo };
        return _daemons[group] = _machines.Count > 0 ? StartOnMachineAsync(number, options) : IpfsDaemon.StartAsync(options);

        void AddGateway(JsonNode json)
        {
            json["Addresses"]!["Gateway"] = $"/ip4/127.0.0.1/tcp/{_kuboPorts!.First + group}";
            json["Gateway"]!["NoFetch"] = true;
        }
    }
}
