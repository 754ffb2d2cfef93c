namespace Libp2p.Transport;

/// <summary>The state of a connection below encryption and buffers, which shows that a slow link is moving.</summary>
/// <param name="Received">A number that grows when bytes arrive.</param>
/// <param name="Delivered">A number that grows when bytes reach the other machine.</param>
/// <param name="Backlog">The bytes that were written and have not reached it yet.</param>
internal readonly record struct LinkCounters(long Received, long Delivered, long Backlog);
