using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cluster.Testing.LocalIpfs;
using Ipld;

namespace Cluster.EndToEnd.Tests.Content;

/// <summary>Requests to Kubo itself. They show what is stored, whatever the cluster reports.</summary>
internal static class IpfsContent
{
    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromMinutes(2) };

    /// <summary>Returns a new file; by default one of three blocks and a root.</summary>
    public static byte[] CreateFile(int length = 600_000) => RandomNumberGenerator.GetBytes(length);

    /// <summary>Runs a command that must succeed, and returns its output.</summary>
    public static async Task<string> CallAsync(this IpfsDaemon daemon, string command, byte[]? file = null)
    {
        using var body = file is null ? null : new MultipartFormDataContent { { new ByteArrayContent(file), "file", "file" } };
        using var response = await Http.PostAsync(new Uri(daemon.ApiUri, command), body);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{command}: {text}");
        return text;
    }

    /// <summary>Adds a file as <c>ipfs add</c> does, and returns its CID.</summary>
    public static async Task<string> AddFileAsync(this IpfsDaemon daemon, byte[] file, string query = "") =>
        JsonNode.Parse(await daemon.CallAsync($"add?{query}", file))!["Hash"]!.GetValue<string>();

    /// <summary>Returns the path of a block in flatfs. A search would race with healing, which deletes files.</summary>
    public static string GetBlockFile(this IpfsDaemon daemon, string cid)
    {
        var key = Base32.EncodeUpper(Cid.Parse(cid).Multihash.Bytes);
        return Path.Combine(daemon.Repository, "blocks", key[^3..^1], $"{key}.data");
    }

    /// <summary>Returns whether the CID has a recursive or direct pin.</summary>
    public static async Task<bool> HasPinAsync(this IpfsDaemon daemon, string cid) =>
        (await daemon.CallAsync("pin/ls?type=recursive") + await daemon.CallAsync("pin/ls?type=direct")).Contains($"\"{cid}\"");

    /// <summary>Returns whether the file can be read whole without other IPFS daemons.</summary>
    public static async Task<bool> HasFileAsync(this IpfsDaemon daemon, string cid, byte[] file)
    {
        // Despite the option, Kubo asks the network for a directory on the path, and waits for it. It does not for the last block.
        for (var slash = cid.IndexOf('/'); slash > 0; slash = cid.IndexOf('/', slash + 1))
        {
            using var directory = await Http.PostAsync(new Uri(daemon.ApiUri, $"block/stat?arg={cid[..slash]}&offline=true"), null);
            if (!directory.IsSuccessStatusCode)
                return false;
        }

        using var response = await Http.PostAsync(new Uri(daemon.ApiUri, $"cat?arg={cid}&offline=true"), null);
        return (await response.Content.ReadAsByteArrayAsync()).AsSpan().SequenceEqual(file);
    }

    /// <summary>Collects garbage, then returns the number of IPFS daemons from which the file can be read.</summary>
    public static async Task<int> CountCopiesAsync(this IEnumerable<IpfsDaemon> daemons, string cid, byte[] file)
    {
        var found = await Task.WhenAll(daemons.Select(async daemon =>
        {
            await daemon.CallAsync("repo/gc");
            return await daemon.HasFileAsync(cid, file);
        }));
        return found.Count(has => has);
    }
}
