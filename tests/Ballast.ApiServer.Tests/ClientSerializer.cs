using System.Runtime.CompilerServices;
using Ballast.Client;

namespace Ballast.ApiServer.Tests;

internal static class ClientSerializer
{
    /// <summary>Its first use freezes the serializer's options, and a test may use it before any client has set them.</summary>
    [ModuleInitializer]
    internal static void Configure() => RuntimeHelpers.RunClassConstructor(typeof(ApiClient).TypeHandle);
}
