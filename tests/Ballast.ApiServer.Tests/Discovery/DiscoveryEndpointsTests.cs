using System.Collections.Immutable;
using Ballast.ApiServer.Discovery;
using Ballast.ApiServer.Handlers;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Tests.Groups;
using Microsoft.AspNetCore.Http;
using NSubstitute;

namespace Ballast.ApiServer.Tests.Discovery;

public sealed class DiscoveryEndpointsTests
{
    /// <summary>Upstream answers 404 meanwhile. A built-in group stands for that of the CRD.</summary>
    [Fact]
    public async Task A_request_waits_for_a_definition_that_is_about_to_be_established()
    {
        IReadOnlyList<ResourceDefinition> served = [];
        ImmutableHashSet<string> unestablished = ["deployments.apps"];
        var catalog = Substitute.For<IResourceCatalog>();
        catalog.Definitions.Returns(_ => served);
        var discovery = new DiscoveryEndpoints(catalog, () => [], "127.0.0.1:6443") { Unestablished = () => unestablished };
        var http = new DefaultHttpContext { Request = { Method = "GET", Path = "/apis/apps/v1" } };

        var answering = discovery.ServeAsync(new ApiRequest(http));
        served = BuiltIns.All;
        unestablished = [];
        await answering;

        Assert.Equal(StatusCodes.Status200OK, http.Response.StatusCode);
    }
}
