using DotNext.IO.Log;
using Microsoft.AspNetCore.Connections;

namespace Cluster.Consensus.RaftReplication;

/// <summary>The log can no longer be written: the peer must start again.</summary>
internal sealed class RaftLogException(Exception reason) : IntegrityException(reason.Message, reason);

/// <summary>This peer stopped to lead before an entry was added.</summary>
internal sealed class RaftTermException() : IOException("this peer no longer leads");

/// <summary>
/// The state that a snapshot stands for is still being fetched; the leader offers it again. The type has the library end the connection without logging an error.
/// </summary>
internal sealed class RaftSnapshotPendingException() : ConnectionResetException("the pinset is still being fetched from the leader");

/// <summary>Committed entries of this peer differ from the leader's. The type has the library end the connection without logging an error.</summary>
internal sealed class RaftForkException() : ConnectionResetException("the log of this peer differs from the leader's");

/// <summary>
/// The leader's entries lie before the beginning of this peer's log. A leader has everything that was committed, so it leads another cluster: most likely the
/// pinset of this peer was imported and the others were not joined to it.
/// </summary>
internal sealed class RaftForeignLogException() : IOException("the leader's log ends before the state of this peer begins");
