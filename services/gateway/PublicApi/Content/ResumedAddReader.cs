using System.Runtime.CompilerServices;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.PublicApi;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi.Content;

/// <summary>Turns the messages of an add that continues a resumable upload into its bytes.</summary>
internal static class ResumedAddReader
{
    /// <summary>Reads the messages, which are positioned on the first. A segment is valid until the next one is read.</summary>
    public static async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(
        IAsyncStreamReader<AddRequest> requests, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        for (var isFirst = true; isFirst || await requests.MoveNext(cancellationToken); isFirst = false)
        {
            var request = requests.Current;
            if (request is not { Options: null, Path: "", Type: EntryType.Unspecified })
                throw ApiStatus.InvalidArgument("upload", "it excludes options, path and type, which CreateResumableUpload has settled");
            if (!isFirst && request is not { Upload: "", Offset: 0 })
                throw ApiStatus.InvalidArgument("upload", "only the first message can name the upload and the offset");
            yield return request.Data.Memory;
            PooledAddData.Release(request);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }
}
