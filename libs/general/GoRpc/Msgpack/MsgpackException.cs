namespace GoRpc.Msgpack;

/// <summary>Thrown when received data is not valid msgpack or has an unexpected type.</summary>
public sealed class MsgpackException(string message) : FormatException(message);
