using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Hosting.Stores;

namespace Cluster.Service.State;

/// <summary>The file that a command's option names for its output. It keeps its content until the command is ready to write.</summary>
/// <param name="folder">The peer's directory.</param>
/// <param name="path">The path; empty for standard output.</param>
internal sealed class OutputFile(ConfigurationFolder folder, string path) : IDisposable
{
    private FileStream? _file;

    /// <summary>Opens the file before the process changes its user. Only a file in the peer's directory must belong to that user.</summary>
    public void OpenAsCaller()
    {
        if (path.Length > 0 && !StoreLocation.IsWithin(Path.GetFullPath(path), Path.GetFullPath(folder.Root)))
            _file = Open(() => new(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.Read));
    }

    /// <summary>Returns the emptied file; null for standard output.</summary>
    public FileStream? Create() => path.Length == 0 ? null : _file = Open(() =>
    {
        if (_file is { CanSeek: true, Length: > 0 })
            _file.SetLength(0);
        return _file ?? new(path, FileMode.Create, FileAccess.Write, FileShare.Read);
    });

    public void Dispose() => _file?.Dispose();

    private FileStream Open(Func<FileStream> open)
    {
        try
        {
            return open();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new StartupException("creating output file", ConfigurationFile.Reason(path, error), error);
        }
    }
}
