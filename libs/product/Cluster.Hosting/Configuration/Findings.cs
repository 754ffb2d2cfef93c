using Cluster.Contracts.V1;
using Cluster.Model.Configuration;
using Libp2p;

namespace Cluster.Hosting.Configuration;

/// <summary>Creates the findings of <c>doctor</c>.</summary>
public static class Findings
{
    /// <summary>Creates one finding.</summary>
    public static Finding Create(string topic, string description, string cure, bool isNote = false) =>
        new() { Topic = topic, Description = description, Cure = cure, IsNote = isNote };

    /// <summary>Returns the findings that the settings alone show.</summary>
    /// <param name="configuration">The settings.</param>
    /// <param name="hasKeys">Whether keys close the APIs; null if that is unknown.</param>
    public static IEnumerable<Finding> FromConfiguration(ClusterConfiguration configuration, bool? hasKeys)
    {
        if (configuration.Cluster.Secret.IsEmpty)
        {
            yield return Create(
                "secret",
                "cluster.secret is empty: any machine that reaches this peer can connect",
                "give all peers the same secret, from \"openssl rand -hex 32\"");
        }

        if (configuration.Cluster is { DisableRepinning: true, FollowerMode: false })
        {
            yield return Create(
                "repair",
                "automatic repair is off: this peer does not replace the copies of a failed one",
                "set cluster.disable_repinning to false");
        }

        foreach (var api in (HttpApiSection[])[configuration.RestApi, configuration.PinSvcApi])
        {
            if (ClusterPort.FindConflict(api, configuration.Cluster) is { } conflict)
                yield return conflict;
        }

        foreach (var api in GetApis(configuration).Where(api => !api.HasPasswords && hasKeys != true))
        {
            foreach (var address in api.Addresses.Where(static address => !IsLocal(address)))
            {
                yield return Create(
                    "access",
                    $"{api.Name} listens on {address} without passwords: any client can unpin everything"
                    + (hasKeys is null ? ", unless the cluster has keys" : ""),
                    $"set {api.Name}.basic_auth_credentials, create a key, or listen on 127.0.0.1");
            }
        }

        if (configuration.ContentNeedsKey && hasKeys == false)
        {
            yield return Create(
                "access",
                "api.content.access is keys, but the cluster has no keys: the content gateway refuses every pin",
                "create a key, or remove api.content.access");
        }

        if (configuration is { RunsContentApi: true, RunsRestApi: true, RestApi.BasicAuthCredentials: null } && hasKeys == false
            && IsExposed(configuration.ContentApi))
        {
            yield return Create(
                "access",
                "api.content is public and api.restapi has no passwords: a served page that is opened on this machine can list all pins",
                "create a key, or set api.restapi.basic_auth_credentials");
        }
    }

    /// <summary>Returns the APIs that run, with their listen addresses.</summary>
    public static IEnumerable<(string Name, IReadOnlyList<Multiaddr> Addresses, bool HasPasswords)> GetApis(
        ClusterConfiguration configuration)
    {
        foreach (var api in (HttpApiSection[])[configuration.RestApi, configuration.PinSvcApi])
        {
            var name = "api." + api.Component;
            var libp2p = ClusterPort.GetFreeAddresses(api, configuration.Cluster);
            if (configuration.Runs(name))
                yield return (name, [.. api.HttpListenAddresses, .. libp2p], api.BasicAuthCredentials is not null);
        }

        if (configuration is { RunsIpfsProxy: true, IpfsProxy: var proxy })
            yield return ("api.ipfsproxy", proxy.ListenAddresses, proxy.BasicAuthCredentials is not null);
    }

    internal static bool IsExposed(ContentApiSection content) => content.PublicUrl.Length > 0 || !content.ListenAddresses.All(IsLocal);

    private static bool IsLocal(Multiaddr address) =>
        address.IsLoopback || address.ToString().Split('/') is ["", "unix", ..] or ["", _, "localhost", ..];
}
