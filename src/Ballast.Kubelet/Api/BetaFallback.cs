using Ballast.ApiMachinery.Serialization;
using Ballast.Client;
using k8s.Autorest;

namespace Ballast.Kubelet.Api;

/// <summary>For kinds that a server of 1.36 has only as a beta with the same fields. During an upgrade, servers differ.</summary>
internal static class BetaFallback
{
    public static async Task<T> CallAsync<T, TBeta>(Func<Task<T>> stable, Func<Task<TBeta>> beta)
        where TBeta : notnull
    {
        try
        {
            return await stable();
        }
        catch (HttpOperationException e) when (e.IsNotFound)
        {
            return Convert<TBeta, T>(await beta());
        }
    }

    public static T Convert<TOther, T>(TOther other) => JsonCodec.Api.Deserialize<T>(JsonCodec.Api.Serialize(other))!;
}
