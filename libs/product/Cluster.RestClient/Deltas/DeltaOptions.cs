using Cluster.Contracts;
using Cluster.Model;
using Ipld;

namespace Cluster.RestClient;

/// <summary>The settings of a <see cref="DeltaUploader"/>.</summary>
public sealed record DeltaOptions
{
    /// <summary>The size of the files.</summary>
    public long ContentBytes { get; init; }

    /// <summary>The bytes of new leaves that are sent as one piece.</summary>
    public long PieceBytes => DeltaFormat.GetPieceBytes(ContentBytes);

    /// <summary>The query that an ordinary add of the same content would have.</summary>
    public required GoQuery Parameters { get; init; }

    /// <summary>Reads the content from its start. It is called again if the known blocks have changed during the upload.</summary>
    /// <remarks>A <see cref="PushUpload"/> gets its blocks from its caller instead.</remarks>
    public Func<CancellationToken, IAsyncEnumerable<UploadPart>> ReadParts { get; init; } =
        static _ => AsyncEnumerable.Empty<UploadPart>();

    /// <summary>Identifies the content on the client, such as by the machine and the paths, so that a later run finds its pieces.</summary>
    public required string Source { get; init; }

    /// <summary>The earlier version; undefined if there is none, or if it is named.</summary>
    public Cid Base { get; init; }

    /// <summary>The name of the earlier version's pin; empty if there is none.</summary>
    public string BaseName { get; init; } = string.Empty;

    /// <summary>Called if the base may be gone. Returns whether the user has been told that it is, or throws to end the upload.</summary>
    public Func<CancellationToken, Task<bool>> CheckBaseAsync { get; init; } = static _ => Task.FromResult(false);

    /// <summary>Whether the holders' last hashes of the base and the pieces are accepted, although they precede this run.</summary>
    public bool TrustsBase { get; init; }

    /// <summary>Whether the client knows the blocks of the base, so that they need not be listed.</summary>
    public bool KnowsBase { get; init; }

    /// <summary>Whether the sound blocks of a damaged base are left out too. Only a push can do that.</summary>
    public bool UsesDamagedBase { get; init; }

    /// <summary>Whether the root becomes a part of the folder that <see cref="Parameters"/> name.</summary>
    public bool IsPush { get; init; }

    /// <summary>Whether the content is meant to join the base and not to replace it, so that having nothing in common is normal.</summary>
    public bool IsAddition { get; init; }

    /// <summary>Whether the content goes in pieces even without a base. Otherwise an ordinary add is cheaper.</summary>
    public bool WantsPieces { get; init; }

    /// <summary>
    /// Whether the upload fails at the quota and keeps its pieces. Otherwise it gives way to an ordinary add, which needs no quota for
    /// content that the user keeps already.
    /// </summary>
    public bool KeepsPiecesAtQuota { get; init; }

    /// <summary>Whether the result has every file and directory, or only the root.</summary>
    public bool ListsEntries { get; init; }

    /// <summary>Receives the bytes that have been sent or were found to be known. It is called from several threads.</summary>
    public Action<long>? Progress { get; init; }

    /// <summary>Receives sentences for the user about repeated requests, and about the reason why more is sent.</summary>
    public required Func<string, Task> NoteAsync { get; init; }

    /// <inheritdoc cref="MultipartUpload.OnSingleCopy"/>
    public Action? OnSingleCopy { get; init; }

    /// <inheritdoc cref="MultipartUpload.OnExistingPin"/>
    public Action<Contracts.Api.V1.ExistingPin>? OnExistingPin { get; init; }
}
