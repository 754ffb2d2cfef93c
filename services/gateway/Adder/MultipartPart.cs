using System.Text;
using Cluster.Model;
using Ipld;

namespace Cluster.Gateway.Adder;

/// <summary>Type of a part.</summary>
public enum MultipartPartKind
{
    /// <summary>A file. Also the type of parts without a type.</summary>
    File,

    /// <summary>A directory. Its entries are parts of their own.</summary>
    Directory,

    /// <summary>A symbolic link. The body is its target.</summary>
    Symlink,
}

/// <summary>A part of a multipart upload.</summary>
/// <param name="headers">Headers of the part.</param>
/// <param name="body">The content, which ends at the boundary.</param>
public sealed class MultipartPart(IReadOnlyDictionary<string, string> headers, Stream body)
{
    /// <summary>The content. It must be read before the next part is requested.</summary>
    public Stream Body => body;

    /// <summary>Whether the part has a Content-Disposition header.</summary>
    public bool HasDisposition => headers.ContainsKey("Content-Disposition");

    /// <summary>Type according to the Content-Type header.</summary>
    public MultipartPartKind Kind => MediaType(headers.GetValueOrDefault("Content-Type")) switch
    {
        "application/x-directory" or "multipart/form-data" => MultipartPartKind.Directory,
        "application/symlink" => MultipartPartKind.Symlink,
        _ => MultipartPartKind.File,
    };

    /// <summary>The cleaned path in the upload without a leading slash, such as <c>d/sub/b.txt</c>; empty without a file name.</summary>
    public string Path => ImportPath.FromFileName(Parameter(headers.GetValueOrDefault("Content-Disposition") ?? "", "filename"))[1..];

    /// <summary>The mode and the time in the name of the part's field.</summary>
    /// <exception cref="MultipartException">They are malformed.</exception>
    public EntryAttributes ReadAttributes() =>
        PartAttributes.TryParse(Parameter(headers.GetValueOrDefault("Content-Disposition") ?? "", "name"), out EntryAttributes attributes)
            ? attributes
            : throw new MultipartException($"the part \"{Path}\" needs a field name such as file?mode=0644&mtime=1700000000&mtime-nsecs=5");

    /// <summary>Path or URL of the content for <c>nocopy</c>; empty if it is missing.</summary>
    public string AbsolutePath
    {
        get
        {
            if (headers.TryGetValue("abspath-encoded", out string? encoded) && GoQuery.TryUnescape(encoded, out string path, out _)) return path;
            return headers.GetValueOrDefault("abspath") ?? "";
        }
    }

    private static string MediaType(string? contentType)
    {
        if (contentType is null) return "";
        int semicolon = contentType.IndexOf(';', StringComparison.Ordinal);
        return (semicolon < 0 ? contentType : contentType[..semicolon]).Trim().ToLowerInvariant();
    }

    /// <summary>
    /// Returns a parameter of a Content-Disposition header, plain or extended (RFC 5987). Empty if it is missing or the
    /// header is invalid.
    /// </summary>
    private static string Parameter(string disposition, string wanted)
    {
        int at = disposition.IndexOf(';', StringComparison.Ordinal);
        string? plain = null, extended = null;
        while (at >= 0 && at < disposition.Length)
        {
            int equals = disposition.IndexOf('=', at);
            if (equals < 0) break;
            string name = disposition[(at + 1)..equals].Trim();
            int from = equals + 1;
            while (from < disposition.Length && disposition[from] == ' ') from++;
            string value;
            if (from < disposition.Length && disposition[from] == '"')
            {
                if (!TryReadQuoted(disposition, from, out value, out at)) return "";
            }
            else
            {
                int stop = disposition.IndexOf(';', from);
                value = (stop < 0 ? disposition[from..] : disposition[from..stop]).Trim();
                at = stop;
            }

            if (name.Equals(wanted, StringComparison.OrdinalIgnoreCase)) plain ??= value;
            else if (name.Equals(wanted + "*", StringComparison.OrdinalIgnoreCase)) extended ??= Extended(value);
            if (at >= 0) at = disposition.IndexOf(';', at);
        }

        return plain ?? extended ?? "";
    }

    private static bool TryReadQuoted(string text, int quote, out string value, out int end)
    {
        var read = new StringBuilder();
        for (int i = quote + 1; i < text.Length; i++)
        {
            if (text[i] == '"')
            {
                value = read.ToString();
                end = i + 1;
                return true;
            }

            // Browsers do not escape the backslashes of Windows paths, so only these two are escapes.
            if (text[i] == '\\' && i + 1 < text.Length && "()<>@,;:\\\"/[]?=".Contains(text[i + 1], StringComparison.Ordinal)) i++;
            read.Append(text[i]);
        }

        value = "";
        end = -1;
        return false;
    }

    private static string? Extended(string value)
    {
        string[] pieces = value.Split('\'', 3);
        return pieces.Length == 3 && Http.RequestTarget.TryDecode(pieces[2], plusIsSpace: false, out string decoded) ? decoded : null;
    }
}
