using Cluster.Ctl.Mirroring;

namespace Cluster.Ctl.Pushing;

/// <summary>Ends the import of one file, after which the push goes on.</summary>
internal sealed class UnreadableFileException(FileError error) : Exception(error.Text)
{
    public FileError Error => error;

    public static UnreadableFileException CreateChanged() => new(new("it has changed while it was read"));
}
