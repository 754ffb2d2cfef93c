using Ipld;

namespace Cluster.RestClient;

/// <summary>A change of a stored folder, for a <see cref="FolderChanger"/>.</summary>
public sealed record FolderChange
{
    /// <summary>The name or the CID of the folder's pin. A name selects the caller's newest pin that has it.</summary>
    public required string Folder { get; init; }

    /// <summary>Makes the change, given the folder and the opened parts of <see cref="ReadParts"/>.</summary>
    public required Func<FolderEditor, IAsyncEnumerable<ImportPart>, CancellationToken, Task> ApplyAsync { get; init; }

    /// <summary>The settings that the folder does not show, as for <see cref="FolderEditor.OpenAsync"/>.</summary>
    public ImportOptions Import { get; init; } = new();

    /// <summary>The version that the CID of the folder must have, because a profile requires it; null for any.</summary>
    public int? CidVersion { get; init; }

    /// <summary>Reads the new content from its start.</summary>
    public Func<CancellationToken, IAsyncEnumerable<UploadPart>> ReadParts { get; init; } = static _ => AsyncEnumerable.Empty<UploadPart>();

    /// <summary>Whether the content can be read again, so that the change can be applied to a version that appears meanwhile.</summary>
    public bool IsRepeatable { get; init; } = true;

    /// <inheritdoc cref="DeltaOptions.Source"/>
    public required string Source { get; init; }

    /// <inheritdoc cref="DeltaOptions.ContentBytes"/>
    public long ContentBytes { get; init; }

    /// <inheritdoc cref="DeltaOptions.Progress"/>
    public Action<long>? Progress { get; init; }

    /// <summary>Receives sentences for the user, such as about repeated requests.</summary>
    public required Func<string, Task> NoteAsync { get; init; }
}
