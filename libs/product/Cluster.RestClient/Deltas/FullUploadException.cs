namespace Cluster.RestClient;

/// <summary>Ends an upload that the client cannot make as a delta. The message is the reason, for the user.</summary>
internal sealed class FullUploadException(string reason, Exception? innerException = null) : Exception(reason, innerException);
