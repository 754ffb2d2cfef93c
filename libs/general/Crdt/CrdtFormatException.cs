namespace Crdt;

/// <summary>Thrown when bytes from the network or the store violate the format of go-ds-crdt.</summary>
public sealed class CrdtFormatException(string message) : FormatException(message);
