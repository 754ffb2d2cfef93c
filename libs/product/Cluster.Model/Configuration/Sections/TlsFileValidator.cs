using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Cluster.Model.Configuration;

/// <summary>Validates TLS files while the configuration is loaded.</summary>
internal static class TlsFileValidator
{
    private const string Prefix = "error loading TLS certificate/key: ";

    /// <summary>Returns the paths of the certificate and the key, or null if none is configured.</summary>
    /// <param name="certificate">The certificate file, relative to the configuration directory.</param>
    /// <param name="key">The key file, relative to the configuration directory.</param>
    /// <param name="context">Provides the directory and reads the files.</param>
    /// <exception cref="ConfigurationException">A file is missing or invalid, or the key does not belong to the certificate.</exception>
    public static (string Certificate, string Key)? Resolve(string certificate, string key, LoadingContext context)
    {
        if (certificate.Length + key.Length == 0)
            return null;
        var names = (Certificate: context.InFolder(certificate), Key: context.InFolder(key));
        if (context.Context.ReadFile is { } read)
            Check(names.Certificate, names.Key, path => Read(path, path == context.InFolder(string.Empty), read));
        return names;
    }

    private static void Check(string certificate, string key, Func<string, string> read)
    {
        var (certificatePem, keyPem) = (read(certificate), read(key));
        if (!HasPem(certificatePem, static label => label == "CERTIFICATE"))
            throw new ConfigurationException($"{Prefix}tls: failed to find any PEM data in certificate input: {certificate}");
        if (!HasPem(keyPem, static label => label.EndsWith("PRIVATE KEY", StringComparison.Ordinal)))
            throw new ConfigurationException($"{Prefix}tls: failed to find any PEM data in key input: {key}");
        try
        {
            using var parsed = X509Certificate2.CreateFromPem(certificatePem, keyPem);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            throw new ConfigurationException($"{Prefix}tls: {Reason(certificatePem, keyPem)}: {certificate}, {key}", e);
        }
    }

    private static string Reason(string certificatePem, string keyPem)
    {
        try
        {
            using var alone = X509Certificate2.CreateFromPem(certificatePem);
        }
        catch (CryptographicException)
        {
            return "failed to parse certificate";
        }

        using var rsa = RSA.Create();
        using var ecdsa = ECDsa.Create();
        return IsKey(rsa, keyPem) || IsKey(ecdsa, keyPem) ? "private key does not match public key" : "failed to parse private key";
    }

    private static bool IsKey(AsymmetricAlgorithm algorithm, string pem)
    {
        try
        {
            algorithm.ImportFromPem(pem);
            return true;
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            return false;
        }
    }

    private static bool HasPem(ReadOnlySpan<char> text, Predicate<string> isWanted)
    {
        while (PemEncoding.TryFind(text, out var fields))
        {
            if (isWanted(text[fields.Label].ToString()))
                return true;
            text = text[fields.Location.End..];
        }

        return false;
    }

    private static string Read(string path, bool isFolder, Func<string, byte[]> read)
    {
        if (isFolder)
            throw new ConfigurationException($"{Prefix}read {path}: is a directory");
        try
        {
            return Encoding.UTF8.GetString(read(path));
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new ConfigurationException($"{Prefix}open {path}: no such file or directory", e);
        }
        catch (UnauthorizedAccessException e)
        {
            throw new ConfigurationException($"{Prefix}open {path}: permission denied", e);
        }
        catch (IOException e)
        {
            throw new ConfigurationException($"{Prefix}open {path}: {e.Message}", e);
        }
    }
}
