using System.Text;
using System.Text.RegularExpressions;
using DurableFiles;

namespace Cluster.Backup;

/// <summary>Reads and writes the local files with a location's key and with the secret of the IPNS names.</summary>
public static partial class SecretFiles
{
    private const int SecretDigits = 64;

    /// <summary>Refuses a key that was given in place of a path. An existing file passes, since version 2.2.0 created such files.</summary>
    /// <exception cref="BackupException">The text is a key. The message does not quote it.</exception>
    public static void CheckPath(string option, string text)
    {
        if (KeyText().IsMatch(text.Trim()) && !File.Exists(text))
            throw new BackupException($"{option} was given a key, but takes a path. Name the file that holds the secret key");
    }

    /// <exception cref="BackupException">The file is missing, or holds no key.</exception>
    public static AgeKey[] ReadKeys(string path)
    {
        try
        {
            return AgeKey.ParseFile(Read(path, "key file"));
        }
        catch (FormatException error)
        {
            throw new BackupException($"the key file {path} cannot be used: {error.Message}", error);
        }
    }

    /// <exception cref="BackupException">The file is missing, or holds no secret.</exception>
    public static string ReadNamesSecret(string path)
    {
        using var reader = new StreamReader(new MemoryStream(Read(path, "file")));
        return reader.ReadToEnd().Trim() is { Length: SecretDigits } digits && digits.All(char.IsAsciiHexDigit)
            ? digits.ToLowerInvariant()
            : throw new BackupException($"{path} does not hold {SecretDigits} hexadecimal digits. Give a peer's names_secret_file");
    }

    /// <summary>Writes a file durably that only its owner can read. It never replaces one, which might hold another secret.</summary>
    public static void Create(string path, string text)
    {
        using (var file = LocalFiles.CreatePrivate(path))
        {
            file.Write(Encoding.UTF8.GetBytes(text));
            file.Flush(flushToDisk: true);
        }

        DirectorySync.Flush(Path.GetDirectoryName(Path.GetFullPath(path))!);
    }

    /// <summary>Reads a file or a pipe, up to one byte more than a valid one has.</summary>
    private static byte[] Read(string path, string kind)
    {
        using var file = File.Exists(path) ? File.OpenRead(path) : throw new BackupException($"there is no {kind} {path}. Check the path");
        var bytes = new byte[AgeKey.MaxFileSize + 1];
        return bytes[..file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false)];
    }

    [GeneratedRegex(@"age-(secret-key|plugin)-[\w-]{32}|^age1\w{50,}$|^ssh-\w+ AAAA|^-----BEGIN |^[0-9a-f]{64}$", RegexOptions.IgnoreCase)]
    private static partial Regex KeyText();
}
