using Ballast.ApiServer.Handlers;
using Microsoft.AspNetCore.Http;

namespace Ballast.ApiServer.Tests.Handlers;

public sealed class WriteOptionsTests
{
    [Theory]
    [InlineData("kubectl/v1.36.2 (linux/amd64)", "kubectl")]
    [InlineData("", "unknown")]
    public void The_field_manager_is_named_after_the_user_agent(string agent, string manager)
    {
        var request = new DefaultHttpContext().Request;
        request.Headers.UserAgent = agent;
        Assert.Equal(manager, WriteOptions.Parse(request, "CreateOptions").FieldManager);
    }
}
