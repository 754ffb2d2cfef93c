using Cluster.Contracts;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Claims;
using Google.Protobuf.Collections;
using Field = Cluster.Contracts.V1.EditPinRequest.Types.Field;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Pinning;

/// <summary>Changes some options of the caller's pin and keeps the others. Thread-safe.</summary>
public sealed class PinEditor(PinOperations operations)
{
    // Two edits of one pin take turns, because each writes back what it has read.
    private readonly SemaphoreSlim[] _locks = [.. Enumerable.Range(0, 32).Select(_ => new SemaphoreSlim(1))];

    /// <summary>Returns whether an administrator can change all options of a pin of the pinset.</summary>
    public static bool IsEditable(Pin shown) => !RequestedContent.IsOwned(ClaimRule.GetOwn(shown) ?? shown) && !IsPart(shown);

    public async Task<Pin> EditAsync(PinScope scope, V1.EditPinRequest request, CancellationToken cancellationToken)
    {
        var cid = request.Cid.ToCid();
        var turn = _locks[(uint)cid.GetHashCode() % _locks.Length];
        await turn.WaitAsync(cancellationToken);
        try
        {
            var pin = await operations.FindAsync(scope, cid, cancellationToken)
                ?? throw ClusterException.NotPinned();

            // The factors that requests add must not become the administrator's.
            pin = scope.Owner is null ? ClaimRule.GetOwn(pin) ?? pin : pin;
            ThrowIfNotEditable(pin, request.Fields);
            var given = request.Options.ToModel();
            var options = request.Fields.Aggregate(pin.Options with { PinUpdate = default }, (old, field) => Apply(old, field, given));
            options = options with { Replication = CompleteFactors(options.Replication, pin.Options.Replication, request.Fields) };
            if (request.SetMetadata.Count + request.RemoveMetadata.Count > 0)
                options = options with { Metadata = ChangeKeys(options.Metadata ?? Metadata.Empty, request) };

            // A pin that names its holders is not allocated again, so a rename moves nothing and works while a holder is down.
            var keepsHolders = scope.Owner is null && options.Replication == pin.Options.Replication;
            pin = keepsHolders ? pin : pin with { Allocations = [], LeavingPeers = [] };
            var intent = new PinIntent(scope, pin with { Options = options }, new IntentPurpose.Edit(pin.Timestamp));
            return (await operations.WriteAsync(intent, cancellationToken)).Pin;
        }
        finally
        {
            turn.Release();
        }
    }

    /// <summary>If only one factor is edited, the other stays unless it contradicts the new value. Clearing one clears both.</summary>
    private static ReplicationFactors CompleteFactors(ReplicationFactors edited, ReplicationFactors old, RepeatedField<Field> fields) =>
        (fields.Contains(Field.ReplicationFactorMin), fields.Contains(Field.ReplicationFactorMax)) switch
        {
            (true, false) when edited.Minimum != 0 => (edited with { Maximum = 0 }).CompleteWith(old),
            (false, true) when edited.Maximum != 0 => (edited with { Minimum = 0 }).CompleteWith(old),
            (true, false) or (false, true) => default,
            _ => edited,
        };

    private static Metadata ChangeKeys(Metadata old, V1.EditPinRequest request) => Metadata.From(
        old.ExceptBy(request.RemoveMetadata.Concat(request.SetMetadata.Keys), static entry => entry.Key).Concat(request.SetMetadata));

    private static bool IsPart(Pin pin) => pin.Type is PinType.Shard or PinType.ClusterDag;

    private static void ThrowIfNotEditable(Pin pin, IEnumerable<Field> fields)
    {
        if (RequestedContent.IsOwned(pin))
        {
            throw new ClusterException(
                ClusterErrorKind.FailedPrecondition,
                "only requests of users or of the Pinning Service API keep this content. Change it there, or pin it yourself first");
        }

        // A part takes its factors and its expiry from its roots.
        if (IsPart(pin) && fields.Any(field => field is not (Field.Name or Field.Metadata)))
            throw new ClusterException(ClusterErrorKind.FailedPrecondition, "this is a part of sharded content; change its root instead");
    }

    private static PinOptions Apply(PinOptions options, Field field, PinOptions given) => field switch
    {
        Field.Name => options with { Name = given.Name },
        Field.Metadata => options with { Metadata = given.Metadata },
        Field.ReplicationFactorMin => options with { Replication = options.Replication with { Minimum = given.Replication.Minimum } },
        Field.ReplicationFactorMax => options with { Replication = options.Replication with { Maximum = given.Replication.Maximum } },
        Field.ExpireAt => options with { ExpireAt = given.ExpireAt },
        Field.Origins => options with { Origins = given.Origins },
        _ => throw new ClusterException(ClusterErrorKind.InvalidArgument, $"this peer cannot change the option {field}"),
    };
}
