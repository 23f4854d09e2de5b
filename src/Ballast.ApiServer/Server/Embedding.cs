using Ballast.ApiServer.Handlers;
using Ballast.Etcd;

namespace Ballast.ApiServer.Server;

/// <summary>Stands between an authorized request and its handler. It may throw a <c>StatusException</c> instead of serving it.</summary>
public delegate Task RequestInterceptor(ApiRequest request, Func<ApiRequest, Task> serve);

/// <summary>What a test cluster changes about the server in its process. No flag leads here.</summary>
/// <param name="Store">In place of the etcd that the options name. The server disposes of it.</param>
/// <param name="Interceptor">Injects faults.</param>
public sealed record Embedding(EtcdClient Store, RequestInterceptor Interceptor);
