using System.Text.Json;
using Libp2p;

namespace Cluster.Model.Configuration;

/// <summary>Reads <c>identity.json</c> with the error texts of v1.1.6.</summary>
public static class IdentityFile
{
    /// <summary>Reads the text of the file. <c>CLUSTER_ID</c> and <c>CLUSTER_PRIVATEKEY</c> override it.</summary>
    /// <exception cref="ConfigurationException">The identity is invalid. The message follows <c>error loading configurations: </c>.</exception>
    public static Identity Load(string json, string path, IReadOnlyDictionary<string, string> environment)
    {
        string id, key;
        try
        {
            using var document = ParseIdentity(json);
            (id, key) = Members(document.RootElement);
            _ = Check(id, key);
        }
        catch (ConfigurationException e)
        {
            throw new ConfigurationException($"error loading identity from {path}: {e.Message}", e);
        }

        return ApplyEnvironment(id, key, environment);
    }

    /// <summary>Reads only the peer ID. <c>CLUSTER_ID</c> takes precedence over the file, which may then be missing (null).</summary>
    /// <exception cref="ConfigurationException">There is no valid ID.</exception>
    public static PeerId LoadId(string? json, string path, IReadOnlyDictionary<string, string> environment)
    {
        if (environment.TryGetValue("CLUSTER_ID", out var text))
        {
            return GoAddressParser.TryParsePeerId(text, out var id, out var error)
                ? id
                : throw new ConfigurationException("error applying environment variables to the identity: error decoding cluster ID: " + error);
        }

        try
        {
            using var document = ParseIdentity(json ?? string.Empty);
            return GoAddressParser.TryParsePeerId(Members(document.RootElement).Id, out var id, out var error)
                ? id
                : throw new ConfigurationException("error decoding cluster ID: " + error);
        }
        catch (ConfigurationException e)
        {
            throw new ConfigurationException($"error loading identity from {path}: {e.Message}", e);
        }
    }

    /// <summary>Returns the identity that is set by <c>CLUSTER_ID</c> and <c>CLUSTER_PRIVATEKEY</c> alone.</summary>
    /// <exception cref="ConfigurationException">One of them is missing or invalid.</exception>
    public static Identity FromEnvironment(IReadOnlyDictionary<string, string> environment) => ApplyEnvironment(string.Empty, string.Empty, environment);

    /// <summary>Whether a <c>service.json</c> contains an identity, as those of old versions did.</summary>
    public static bool IsInConfiguration(string serviceJson)
    {
        using var document = ConfigurationLoader.Parse(serviceJson);
        return ConfigurationLoader.Member(document.RootElement, "cluster") is { ValueKind: JsonValueKind.Object } cluster
            && (ConfigurationLoader.Member(cluster, "id") is not null || ConfigurationLoader.Member(cluster, "private_key") is not null);
    }

    /// <summary>
    /// Reads the identity from the section <c>cluster</c> of an old <c>service.json</c>, for directories without <c>identity.json</c>. The
    /// caller writes it to <c>identity.json</c> and prints the notice.
    /// </summary>
    /// <exception cref="ConfigurationException">The section has no identity, or an invalid one.</exception>
    public static Identity Extract(string serviceJson)
    {
        using var document = ConfigurationLoader.Parse(serviceJson);
        var (id, key) = ConfigurationLoader.Member(document.RootElement, "cluster") is { ValueKind: JsonValueKind.Object } cluster
            ? Members(cluster)
            : (string.Empty, string.Empty);
        try
        {
            return Check(id, key);
        }
        catch (ConfigurationException e)
        {
            throw new ConfigurationException("error loading identity: " + e.Message, e);
        }
    }

    /// <summary>Applies the environment variables to an identity.</summary>
    public static Identity ApplyEnvironment(Identity identity, IReadOnlyDictionary<string, string> environment)
    {
        ArgumentNullException.ThrowIfNull(identity);
        return ApplyEnvironment(identity.Id.ToString(), identity.Key.ToBase64(), environment);
    }

    private static Identity ApplyEnvironment(string id, string key, IReadOnlyDictionary<string, string> environment)
    {
        try
        {
            return Check(environment.GetValueOrDefault("CLUSTER_ID", id), environment.GetValueOrDefault("CLUSTER_PRIVATEKEY", key));
        }
        catch (ConfigurationException e)
        {
            throw new ConfigurationException("error applying environment variables to the identity: " + e.Message, e);
        }
    }

    private static Identity Check(string idText, string keyText)
    {
        if (!GoAddressParser.TryParsePeerId(idText, out var id, out var error))
            throw new ConfigurationException("error decoding cluster ID: " + error);
        if (!GoBase64.TryDecode(keyText, out var bytes, out error))
            throw new ConfigurationException("error decoding private_key: " + error);
        PrivateKey key;
        try
        {
            key = PrivateKey.FromProtobuf(bytes);
        }
        catch (FormatException e)
        {
            throw new ConfigurationException("error parsing private_key ID: " + e.Message, e);
        }

        return key.PeerId == id ? new Identity(key) : throw new ConfigurationException("identity ID does not match the private_key");
    }

    private static JsonDocument ParseIdentity(string json)
    {
        try
        {
            return GoJsonSyntax.Parse(System.Text.Encoding.UTF8.GetBytes(json));
        }
        catch (FormatException e)
        {
            throw new ConfigurationException(e.Message, e);
        }
    }

    private static (string Id, string Key) Members(JsonElement json)
    {
        if (json.ValueKind is not (JsonValueKind.Object or JsonValueKind.Null))
            throw new ConfigurationException($"json: cannot unmarshal {GoJsonFields.KindOf(json)} into Go value of type config.identityJSON");
        var fields = new GoJsonFields("identityJSON");
        var id = ConfigurationLoader.Member(json, "id") is { } idJson ? fields.Text(idJson, "id") : string.Empty;
        var key = ConfigurationLoader.Member(json, "private_key") is { } keyJson ? fields.Text(keyJson, "private_key") : string.Empty;
        return fields.Error is { } wrong ? throw new ConfigurationException(wrong) : (id, key);
    }
}
