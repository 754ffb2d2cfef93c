using Cluster.Contracts;
using Cluster.Contracts.V1;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Ipld;

namespace Cluster.Gateway.Tests.Serving;

/// <summary>The part of consensus that knows the valid links and the pins of users.</summary>
internal sealed class FakeReaders : Interceptor
{
    public Dictionary<string, VerifyLinkResponse> Links { get; } = [];

    public HashSet<(string User, Cid Root)> Owners { get; } = [];

    public int Calls { get; private set; }

    public override AsyncUnaryCall<TOut> AsyncUnaryCall<TIn, TOut>(
        TIn request, ClientInterceptorContext<TIn, TOut> context, AsyncUnaryCallContinuation<TIn, TOut> continuation)
    {
        Calls++;
        object response = request switch
        {
            VerifyLinkRequest link => Links.GetValueOrDefault(link.Token) ?? new(),
            CheckOwnerRequest owner => new CheckOwnerResponse { Keeps = Owners.Contains((owner.User, owner.Cid.ToCid())) },
            _ => throw new NotSupportedException(context.Method.FullName),
        };
        return new(Task.FromResult((TOut)response), Task.FromResult(new Metadata()), () => Status.DefaultSuccess, () => [], () => { });
    }
}
