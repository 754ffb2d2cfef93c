using System.Text;
using System.Text.Unicode;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.PublicApi;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi.Uploads;

/// <summary>The header <c>Upload-Metadata</c> of tus: pairs of a key and a value in base64, with commas between them.</summary>
internal sealed class TusMetadata
{
    private const string Header = "Upload-Metadata";

    private readonly Dictionary<string, byte[]> _values = [];

    /// <summary>The name of the file. Some clients send it as <c>name</c>.</summary>
    public string Filename => GetText(_values.ContainsKey("filename") ? "filename" : "name");

    /// <summary>The directories above the file in a directory that was dropped on Uppy, each with a slash after it.</summary>
    /// <remarks>For a single file Uppy sends "null". The last name is left out, because the user may have renamed the file.</remarks>
    public string Directories
    {
        get
        {
            var path = GetText("relativePath");
            return path[..(path.LastIndexOf('/') + 1)].TrimStart('/');
        }
    }

    /// <exception cref="RpcException">The header is malformed.</exception>
    public static TusMetadata Parse(string header)
    {
        if (header.AsSpan().ContainsAnyExceptInRange(' ', '~'))
            throw CreateError();
        var metadata = new TusMetadata();
        foreach (var pair in header.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            var parts = pair.Split(' ', 2);
            var value = new byte[pair.Length];
            if (!Convert.TryFromBase64String(parts.ElementAtOrDefault(1) ?? "", value, out var length)
                || !metadata._values.TryAdd(parts[0], value[..length]))
            {
                throw CreateError();
            }
        }

        return metadata;
    }

    /// <summary>Returns the upload that a caller with credentials asks for. Keys of other meanings are the client's own.</summary>
    /// <exception cref="RpcException">A value is invalid.</exception>
    public CreateResumableUploadRequest ToRequest()
    {
        var request = new CreateResumableUploadRequest { Filename = Filename, Options = ParseOptions() };
        if (_values.ContainsKey("folder"))
        {
            if (Filename.Length == 0 && !_values.ContainsKey("path"))
                throw ApiStatus.InvalidArgument(Header, "a file for a folder needs a filename or a path");
            var path = GetText("path");
            if (!_values.ContainsKey("path") || path.EndsWith('/'))
                path += Directories + Filename;
            request.File = new() { Folder = GetText("folder"), Path = path, Message = GetText("message"), Format = ParseFormat() };
            request.File.NoReplace = ParseFlag("noReplace");
            if (_values.TryGetValue("conditions", out var json))
                request.File.MergeFrom((FolderFile)JsonRequestParser.ParseBody(FolderFile.Descriptor, "conditions", json));
            return request;
        }

        // A client that gives no options must not erase the labels of a pin that has the same content.
        request.Options ??= new() { Merge = true };
        request.Options.NameFromPath = true;
        return request;
    }

    private static RpcException CreateError() =>
        ApiStatus.InvalidArgument(Header, "expected distinct keys, each with a space and a value in base64, separated by commas");

    private AddOptions? ParseOptions() => _values.TryGetValue("options", out var json)
        ? ((AddRequest)JsonRequestParser.ParseBody(AddRequest.Descriptor, "options", json)).Options
        : null;

    private FolderFormat? ParseFormat() => _values.TryGetValue("format", out var json)
        ? ((FolderFile)JsonRequestParser.ParseBody(FolderFile.Descriptor, "format", json)).Format
        : null;

    private bool ParseFlag(string key) => GetText(key) switch
    {
        "true" => true,
        "false" => false,
        "" => _values.ContainsKey(key),
        _ => throw ApiStatus.InvalidArgument(Header, $"{key} must be true or false"),
    };

    private string GetText(string key)
    {
        var value = _values.GetValueOrDefault(key, []);
        return Utf8.IsValid(value) ? Encoding.UTF8.GetString(value) : throw ApiStatus.InvalidArgument(Header, $"{key} must be UTF-8");
    }
}
