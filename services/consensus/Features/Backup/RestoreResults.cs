using Cluster.Contracts;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Consensus.Backup;

/// <summary>Creates the results of a restore.</summary>
internal static class RestoreResults
{
    public static Api.RestoreResult Present => new() { Outcome = Api.RestoreOutcome.Present };

    public static Api.RestoreResult NotSelected => new() { Outcome = Api.RestoreOutcome.NotSelected };

    public static Api.RestoreResult Restored(string note = "") => new() { Outcome = Api.RestoreOutcome.Restored, Reason = note };

    public static Api.RestoreResult Skipped(string reason, ErrorCause cause = ErrorCause.Unspecified) =>
        new() { Outcome = Api.RestoreOutcome.Skipped, Reason = reason, Cause = cause.ToName() };

    public static Api.RestoreResult Failed(string reason, ErrorCause cause = ErrorCause.Unspecified) =>
        new() { Outcome = Api.RestoreOutcome.Failed, Reason = reason, Cause = cause.ToName() };
}
