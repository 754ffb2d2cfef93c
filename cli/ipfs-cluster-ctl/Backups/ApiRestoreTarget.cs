using System.Runtime.CompilerServices;
using Cluster.Backup;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.RestClient;
using Google.Protobuf;
using Ipld;

namespace Cluster.Ctl.Backups;

/// <summary>Restores into a cluster through the public API.</summary>
internal sealed class ApiRestoreTarget(ClusterClient client, RestoreOptions options, CopyChecker copies) : IRestoreTarget
{
    /// <summary>Small blocks are copied into messages of about this size. A larger block is sent at once, without a copy.</summary>
    private const int MessageSize = 64 << 10;

    /// <summary>Whether some restored pin lacks the second copy that the factor -1 promises.</summary>
    public bool HasSingleCopy { get; private set; }

    public async Task<IReadOnlyList<ItemResult>> RestoreRecordsAsync(
        ReadOnlyMemory<byte> lines, bool validateOnly, CancellationToken cancellationToken)
    {
        var request = new RestoreRecordsRequest { Options = GetOptions(validateOnly), Lines = UnsafeByteOperations.UnsafeWrap(lines) };
        return [.. (await client.CallAsync<RestoreRecordsResponse>(request, cancellationToken)).Results.Select(Convert)];
    }

    public async Task<IReadOnlyList<ItemResult>> RestorePinsAsync(
        IAsyncEnumerable<PinPart> parts, bool validateOnly, CancellationToken cancellationToken)
    {
        var requests = PackAsync(parts, validateOnly, cancellationToken);
        var response = await client.SendFramesAsync<RestoreContentRequest, RestoreContentResponse>(requests, cancellationToken);
        if (response.Results.Any(static result => result.SingleCopy))
            HasSingleCopy = true;
        return [.. response.Results.Select(Convert)];
    }

    public Task<CopyCheck> CheckCopiesAsync(Cid pin, bool isRestored, CancellationToken cancellationToken) =>
        copies.CheckAsync(pin, isRestored, cancellationToken);

    private static ItemResult Convert(RestoreResult result)
    {
        var outcome = result.Outcome switch
        {
            RestoreOutcome.Restored => ItemOutcome.Restored,
            RestoreOutcome.Present => ItemOutcome.Present,
            RestoreOutcome.Skipped => ItemOutcome.Skipped,
            RestoreOutcome.NotSelected => ItemOutcome.NotSelected,
            _ => ErrorCauses.Parse(result.Cause) == ErrorCause.NotEnoughPeers ? ItemOutcome.TooFewPeers : ItemOutcome.Failed,
        };
        return new(outcome, result.Reason) { Kind = result.Kind, Name = result.Name, IsCompleted = result.Completed };
    }

    private RestoreOptions GetOptions(bool validateOnly) => new(options) { ValidateOnly = validateOnly };

    private async IAsyncEnumerable<RestoreContentRequest> PackAsync(
        IAsyncEnumerable<PinPart> parts, bool validateOnly, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var message = new RestoreContentRequest { Options = GetOptions(validateOnly) };
        var size = 0;
        await foreach (var part in parts.WithCancellation(cancellationToken))
        {
            if (size >= MessageSize || (size > 0 && part is PinPart.Start))
            {
                yield return message;
                message = new();
                size = 0;
            }

            switch (part)
            {
                case PinPart.Start(var lines) start:
                    message.Base = start.Base.ToByteString();
                    message.Lines = UnsafeByteOperations.UnsafeWrap(lines);
                    size += lines.Length;
                    break;
                case PinPart.Content(var cid, var data):
                    var isLarge = data.Length >= MessageSize;
                    var bytes = isLarge ? UnsafeByteOperations.UnsafeWrap(data) : ByteString.CopyFrom(data.Span);
                    message.Blocks.Add(new RestoredBlock { Cid = UnsafeByteOperations.UnsafeWrap(cid.Memory), Data = bytes });
                    size += cid.Bytes.Length + data.Length;
                    if (isLarge)
                    {
                        yield return message;
                        message = new();
                        size = 0;
                    }

                    break;
            }
        }

        if (size > 0)
            yield return message;
    }
}
