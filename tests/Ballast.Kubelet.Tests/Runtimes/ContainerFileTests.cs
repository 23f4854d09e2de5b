using Ballast.Kubelet.Runtimes;

namespace Ballast.Kubelet.Tests.Runtimes;

public sealed class ContainerFileTests : IDisposable
{
    private readonly TempFolder _folder = new();

    private string Hosts => _folder["etc-hosts"];

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_file_that_is_written_again_is_never_empty_for_its_reader()
    {
        var content = "127.0.0.1\tlocalhost\n"u8.ToArray();
        ContainerFile.Write(Hosts, content);
        var writing = Task.Run(
            () =>
            {
                for (var i = 0; i < 5000; i++)
                    ContainerFile.Write(Hosts, content);
            },
            TestContext.Current.CancellationToken
        );

        var shortest = long.MaxValue;
        do shortest = Math.Min(shortest, new FileInfo(Hosts).Length);
        while (!writing.IsCompleted);

        await writing;
        Assert.Equal(content.Length, shortest);
    }

    [Fact]
    public void Nothing_is_left_of_a_longer_content()
    {
        ContainerFile.Write(Hosts, "what a container has added"u8);
        ContainerFile.Write(Hosts, "short"u8);
        Assert.Equal("short", File.ReadAllText(Hosts));
    }
}
